package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In the raw strings of these tests, each char is a byte. */
class ArgumentBytesTest {
  @TempDir Path process;

  private static byte[] bytes(String raw) {
    return raw.getBytes(StandardCharsets.ISO_8859_1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "US-ASCII", "ISO-8859-1"})
  void argumentsAndVariablesKeepTheirBytes(Charset encoding) throws IOException {
    ArgumentBytes source = new ArgumentBytes(process, encoding);
    // These include U+FFFD itself, an encoded surrogate, and a pair that ends like an escape.
    for (String raw :
        List.of(
            "caf\351",
            "caf\303\251",
            "\377\303\251",
            "\357\277\275",
            "\355\262\200",
            "\360\237\222\251")) {
      Files.write(process.resolve("cmdline"), bytes("java\0-jar\0k.jar\0put\0" + raw + "\0\0"));
      Files.write(process.resolve("environ"), bytes("A=b\0ETCDCTL_WATCH_KEY=" + raw + "\0"));
      String decoded = new String(bytes(raw), encoding);
      assertThat(source.arguments(List.of("put", decoded, "")))
          .map(source::encode)
          .containsExactly(bytes("put"), bytes(raw), bytes(""));
      assertThat(source.variables(Map.of("ETCDCTL_WATCH_KEY", decoded)).values())
          .map(source::encode)
          .containsExactly(bytes(raw));
    }
  }

  @Test
  void lostBytesThatCannotBeFoundAreRefused() throws IOException {
    ArgumentBytes source = new ArgumentBytes(process, StandardCharsets.UTF_8);
    assertThat(source.arguments(List.of("café"))).containsExactly("café");
    assertThat(source.variables(Map.of("HOME", "\uFFFD"))).containsKey("HOME");
    assertThatThrownBy(() -> source.variables(Map.of("ETCD_NAME", "\uFFFD")))
        .hasMessageStartingWith("ETCD_NAME contains");
    Files.write(process.resolve("cmdline"), bytes("java\0@fil\351\0"));
    assertThatThrownBy(() -> source.arguments(List.of("put", "k", "caf\uFFFD")))
        .hasMessageContainingAll("argument 3", "standard input");
  }
}
