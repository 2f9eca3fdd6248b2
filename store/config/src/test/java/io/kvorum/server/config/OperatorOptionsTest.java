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

  @Test
  void theOperatorKnowsEachFlag() throws IOException {
    String flags =
        FlagTable.create().all().values().stream()
            .map(
                flag ->
                    flag.name()
                        + " "
                        + flag.kind()
                        + (flag.replacement() == null ? "" : " " + flag.replacement())
                        + "\n")
            .sorted()
            .collect(Collectors.joining());
    if (Boolean.getBoolean("kvorum.options.write")) {
      Files.writeString(LIST, flags);
    }
    assertThat(LIST).content().isEqualTo(flags);
  }
}
