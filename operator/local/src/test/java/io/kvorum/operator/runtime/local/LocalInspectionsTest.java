package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs({OS.LINUX, OS.MAC})
class LocalInspectionsTest {
  @TempDir Path directory;
  private final LocalInspections inspections = new LocalInspections();

  private Optional<Boolean> readable(String script) throws IOException {
    Path program = Files.writeString(directory.resolve("kvorum"), "#!/bin/sh\n" + script);
    assertThat(program.toFile().setExecutable(true)).isTrue();
    return inspections
        .inspect(Optional.of(program), "m", directory, Instant.EPOCH)
        .map(Observation.DataReport::readable);
  }

  @Test
  void onlyTheCommandsOwnVerdictBecomesAReport() throws IOException {
    assertThat(readable("exit 137")).isEmpty();
    assertThat(inspections.problems().get("m")).contains("exit code 137");
    String failure = "echo '%s {\"data-state\":\"%s\"}' >&2; exit 1";
    assertThat(readable(failure.formatted("the log is damaged", "unknown"))).isEmpty();
    assertThat(readable("echo do not mix the files of different members >&2; exit 1")).isEmpty();
    assertThat(readable(failure.formatted("any words", "damaged"))).contains(false);
    assertThat(readable("echo the log is damaged >&2; exit 1")).isEmpty();
    assertThat(readable("echo '{\"last_index\": 3}'")).contains(true);
    assertThat(inspections.problems()).isEmpty();
  }
}
