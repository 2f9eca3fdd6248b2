package io.kvorum.operator.runtime.local;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.plan.DataVerdict;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Runs {@code kvorum inspect} in the background. A command that could not run gives no report. */
final class LocalInspections {
  /** How long one reconcile waits. The recovery's deadline bounds the whole inspection. */
  private static final Duration WAIT = Duration.ofSeconds(5);

  private final Map<String, Process> running = new HashMap<>();
  private final Map<String, String> problems = new HashMap<>();

  /** Starts the command unless it runs, and returns its report once it has one. */
  Optional<DataReport> inspect(Optional<Path> launcher, String member, Path data, Instant at) {
    try {
      if (!running.containsKey(member)) {
        Path program =
            launcher.orElseThrow(() -> new IOException("the cluster's version is not installed"));
        running.put(
            member,
            new ProcessBuilder(program.toString(), "inspect", data.toString(), "--json").start());
      }
      if (running.get(member).waitFor(WAIT)) {
        DataReport report = report(running.remove(member), member, at);
        problems.remove(member);
        return Optional.of(report);
      }
    } catch (IOException e) {
      problems.put(member, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return Optional.empty();
  }

  private static DataReport report(Process ended, String member, Instant at) throws IOException {
    if (ended.exitValue() == 0) {
      JsonNode found = new ObjectMapper().readTree(ended.getInputStream());
      return new DataReport(
          member,
          at,
          true,
          found.path("last_term").asLong(),
          found.path("last_index").asLong(),
          found.path("revision").asLong());
    }
    String error = new String(ended.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    if (!DataVerdict.inspectionFoundDamage(error)) {
      throw new IOException(
          "kvorum inspect ended with exit code " + ended.exitValue() + ": " + error.strip());
    }
    return new DataReport(member, at, false, 0, 0, 0);
  }

  Map<String, String> problems() {
    return Map.copyOf(problems);
  }

  /** Frees the data directory of a member that is about to start. */
  void release(String member) {
    Optional.ofNullable(running.remove(member)).ifPresent(Process::destroyForcibly);
    problems.remove(member);
  }
}
