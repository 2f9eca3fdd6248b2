package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * The operator checks the options of a specification against a list of its own: this one. Written
 * anew with {@code -Dkvorum.options.write=true}.
 */
class OperatorOptionsTest {
  private static final Path LIST =
      Path.of("../../operator/core/src/main/resources/io/kvorum/operator/desired/server-options.txt");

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
