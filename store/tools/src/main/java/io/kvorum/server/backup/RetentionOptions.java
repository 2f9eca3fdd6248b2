package io.kvorum.server.backup;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.client.PointInTime;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.Pruning;
import io.kvorum.server.backup.repository.Repository;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;

/** The options that say which backups are kept. */
final class RetentionOptions {
  @Option(
      names = "--keep-last",
      paramLabel = "N",
      description = "keep the newest N full backups with their deltas; broken chains do not count")
  private Integer keepLast;

  @Option(
      names = "--keep-for",
      paramLabel = "DURATION",
      description =
          "keep all backups of this time span, such as 168h or 7d; a backup is kept if this or"
              + " --keep-last covers it")
  private String keepFor;

  @Option(
      names = "--include-named",
      description = "also delete backups that were taken with --id, or by the operator")
  private boolean includeNamed;

  @Option(
      names = "--grace",
      paramLabel = "DURATION",
      defaultValue = "24h",
      description =
          "how long to keep files that no backup refers to, because a running backup may still need"
              + " them (default: ${DEFAULT-VALUE})")
  private String grace;

  PrunePlan plan(UnaryOperator<Instant> periodStart) {
    if (keepLast == null && keepFor == null) {
      throw new IllegalArgumentException("give --keep-last, --keep-for or both");
    }
    if (keepLast != null && keepLast < 1) {
      throw new IllegalArgumentException("--keep-last must be at least 1");
    }
    Optional<Duration> age = Optional.ofNullable(keepFor).map(text -> duration("--keep-for", text));
    return new PrunePlan(
        new RetentionPolicy(keepLast == null ? 0 : keepLast, age), periodStart, includeNamed);
  }

  /** Returns the rules as options of a printed command. */
  String flags() {
    return (keepLast == null ? "" : " --keep-last=" + keepLast)
        + (keepFor == null ? "" : " --keep-for=" + keepFor)
        + (includeNamed ? " --include-named" : "");
  }

  Duration grace() {
    return duration("--grace", grace);
  }

  /** Parses one of Go's durations, or whole days. */
  static Duration duration(String option, String text) {
    String refusal = option + " must be a duration such as 30m, 168h or 7d, not " + text;
    if (text.startsWith("-")) {
      throw new IllegalArgumentException(refusal);
    }
    try {
      return PointInTime.duration(text);
    } catch (IllegalArgumentException malformed) {
      throw new IllegalArgumentException(refusal, malformed);
    }
  }

  /** Prints the result for people, and returns it for programs. */
  static JsonObject report(Pruning.Result result, boolean dryRun, Consumer<String> lines) {
    String verb = dryRun ? "would delete " : "deleted ";
    result.deleted().forEach(id -> lines.accept(verb + id));
    result
        .deferred()
        .forEach(id -> lines.accept("the storage still locks " + id + "; a later run deletes it"));
    lines.accept(
        "%s%s, leaving %d (%d broken)"
            .formatted(
                verb, count(result.deleted().size(), "backup"), result.kept(), result.broken()));
    if (result.named() > 0) {
      lines.accept(
          count(result.named(), "named backup") + " can be pruned only with --include-named");
    }
    JsonObject json = new JsonObject();
    json.addProperty("dryRun", dryRun);
    json.add("deleted", array(result.deleted()));
    json.add("deferred", array(result.deferred()));
    json.addProperty("kept", result.kept());
    json.addProperty("brokenBackups", result.broken());
    report(result.collected(), verb, lines, json);
    return json;
  }

  /** Says which space is freed now, and which after the grace period. */
  static void report(
      Repository.Collected collected, String verb, Consumer<String> lines, JsonObject json) {
    json.addProperty("objects", collected.objects());
    json.addProperty("bytes", collected.bytes());
    if (collected.objects() > 0) {
      lines.accept(
          "%s%s of %d bytes that no backup needs"
              .formatted(verb, count(collected.objects(), "file"), collected.bytes()));
    }
    if (collected.waitingBytes() > 0) {
      Instant until = collected.waitingUntil().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
      json.addProperty("waitingBytes", collected.waitingBytes());
      json.addProperty("waitingUntil", until.toString());
      lines.accept(
          "unused files of %d bytes stay for the grace period (--grace); a run, prune or delete after %s frees them all"
              .formatted(collected.waitingBytes(), until));
    }
  }

  static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private static JsonArray array(List<String> ids) {
    JsonArray array = new JsonArray();
    ids.forEach(array::add);
    return array;
  }
}
