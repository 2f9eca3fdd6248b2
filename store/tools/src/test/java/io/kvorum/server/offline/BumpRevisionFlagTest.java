package io.kvorum.server.offline;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class BumpRevisionFlagTest {
  private final PrintStream discard = new PrintStream(OutputStream.nullOutputStream());

  @ParameterizedTest
  @ValueSource(strings = {"--bump-revision=7", "--revision-bump=7"})
  void restoreAndImportAcceptBothNames(String flag) {
    assertThat(bump(new RestoreCommand(discard, discard, Map.of()), "--destination=d", flag))
        .isEqualTo(7);
    assertThat(bump(new ImportCommand(discard, discard, Map.of()), "snapshot.db", flag))
        .isEqualTo(7);
  }

  private static long bump(Object command, String... arguments) {
    return new CommandLine(command).parseArgs(arguments).matchedOptionValue("--bump-revision", 0L);
  }
}
