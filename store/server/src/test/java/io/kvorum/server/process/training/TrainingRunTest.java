package io.kvorum.server.process.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrainingRunTest {
  @TempDir Path dist;

  @ParameterizedTest
  @CsvSource({"false,0,WARNING", "true,1,ERROR"})
  void aFailureKeepsItsLogAndIsFatalOnlyIfTheCacheIsRequired(
      boolean required, int exitCode, String level) throws Exception {
    Path partial =
        Files.createFile(Files.createDirectory(dist.resolve("lib")).resolve("kvorum.aot"));
    Path log = dist.resolve("training.log");
    ByteArrayOutputStream err = new ByteArrayOutputStream();

    // The distribution has no launcher.
    assertThat(
            TrainingRun.train(
                dist, log, required, new PrintStream(err, true, StandardCharsets.UTF_8)))
        .isEqualTo(exitCode);

    assertThat(err.toString(StandardCharsets.UTF_8)).startsWith(level).contains(log.toString());
    assertThat(log).content().contains("bin/kvorum", "The log of member m1");
    assertThat(partial).doesNotExist();
  }
}
