package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * The operator validates a cluster's options against its own copy of the flag list. This test
 * checks that copy, and regenerates it with {@code -Dkvorum.options.write=true}.
 */
class OperatorOptionsTest {
  private static final Path LIST =
      Path.of(
          "../../operator/core/src/main/resources/io/kvorum/operator/cluster/member/server-options.txt");

  private static String line(Flag flag) {
    String current = flag.replacement() == null ? flag.name() : flag.replacement();
    return String.join(" ", flag.name(), flag.kind().name(), change(flag), current) + "\n";
  }

  /** Returns a constant of the operator's {@code ConfigOptions.Change}. */
  private static String change(Flag flag) {
    if (flag.kind() == Flag.Kind.IGNORED || Options.NO_OPTIONS.contains(flag.name())) {
      return "NO_OPTION";
    }
    if (ConfigFile.FLAGS_ALONE.contains(flag.name())) {
      return "IGNORED_IN_FILE";
    }
    return flag.isReloadable() ? "RELOAD" : "RESTART";
  }

  @Test
  void theOperatorKnowsEachFlag() throws IOException {
    String flags =
        FlagTable.create().all().values().stream()
            .map(OperatorOptionsTest::line)
            .sorted()
            .collect(Collectors.joining());
    if (Boolean.getBoolean("kvorum.options.write")) {
      Files.writeString(LIST, flags);
    }
    assertThat(LIST).content().isEqualTo(flags);
  }

  @Test
  void theManualNamesEachOptionThatAReloadApplies() throws IOException {
    String manual = Files.readString(Path.of("../../docs/configuration.md"));
    String list =
        manual.split("\n## Change options without a restart\n")[1].split("\nAll other options")[0];

    for (Flag flag : FlagTable.create().all().values()) {
      if (flag.works() && flag.replacement() == null) {
        assertThat(list.contains("`" + flag.name() + "`") || flag.name().startsWith("standby-"))
            .as("whether configuration.md lists %s as reloadable", flag.name())
            .isEqualTo(flag.isReloadable());
      }
    }
  }
}
