package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.text.TextDecoder;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TextFileTest {
  private static final String TEXT = "name: münchen\r\n";
  private static final char MARK = '\uFEFF';

  @TempDir Path temp;

  private Path saved(String text, Charset encoding) throws IOException {
    return Files.write(temp.resolve("saved"), text.getBytes(encoding));
  }

  @Test
  void every_encoding_that_a_file_tells_of_is_read() throws IOException {
    assertThat(TextFile.read(saved(TEXT, StandardCharsets.UTF_8))).isEqualTo(TEXT);
    for (Charset encoding :
        new Charset[] {
          StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE
        }) {
      assertThat(TextFile.read(saved(MARK + TEXT, encoding))).as(encoding.name()).isEqualTo(TEXT);
    }
  }

  @Test
  void another_encoding_is_named_as_the_reason() throws IOException {
    Path file = saved(TEXT, StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> TextFile.read(file))
        .isInstanceOf(IOException.class)
        .hasMessage(file + ": the file is not UTF-8 text; save it as UTF-8");
  }

  @Test
  void a_password_is_all_but_the_white_space_at_its_ends_and_never_nothing() throws IOException {
    assertThat(
            new PasswordFile(saved(MARK + " a pässword \r\n\r\n", StandardCharsets.UTF_16LE))
                .read())
        .isEqualTo("a pässword");
    for (String nothing : new String[] {"", "\n", MARK + "\r\n"}) {
      Path file = saved(nothing, StandardCharsets.UTF_8);
      assertThatThrownBy(() -> new PasswordFile(file).read())
          .isInstanceOf(IOException.class)
          .hasMessage(file + ": the file is empty; it must contain a password");
    }
  }

  @Test
  void decoding_tolerates_a_comment_in_another_encoding() {
    assertThat(TextDecoder.decode("# für\nkey".getBytes(StandardCharsets.ISO_8859_1)))
        .isEqualTo("# f\uFFFDr\nkey");
    assertThat(TextDecoder.decode(new byte[0])).isEmpty();
  }
}
