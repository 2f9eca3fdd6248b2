package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Uses arguments as Java decodes them in a locale that lacks their characters. */
class ArgumentEncodingCheckTest {
  private static final String READ_AS_ASCII =
      new String("données".getBytes(StandardCharsets.UTF_8), StandardCharsets.US_ASCII);

  @Test
  void an_argument_or_variable_that_was_misread_is_named() {
    assertThat(
            ArgumentEncodingCheck.check(
                List.of("--name=m", "--data-dir=" + READ_AS_ASCII),
                Map.of(),
                StandardCharsets.US_ASCII))
        .hasValue(
            "--data-dir contains characters that the locale of this process cannot represent"
                + " (encoding US-ASCII); set LC_ALL to C.UTF-8 or another UTF-8 locale of this"
                + " system");
    assertThat(
            ArgumentEncodingCheck.check(
                List.of(), Map.of("ETCD_NAME", READ_AS_ASCII), StandardCharsets.US_ASCII))
        .get()
        .asString()
        .startsWith("ETCD_NAME contains characters");
  }

  @Test
  void all_else_passes() {
    assertThat(
            ArgumentEncodingCheck.check(
                List.of("--data-dir=data"),
                Map.of("ETCD_NAME", "m", "HOME", READ_AS_ASCII),
                StandardCharsets.US_ASCII))
        .isEmpty();
    assertThat(
            ArgumentEncodingCheck.check(
                List.of("--data-dir=données"), Map.of(), StandardCharsets.UTF_8))
        .isEmpty();
  }
}
