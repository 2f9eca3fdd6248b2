package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PasswordFileTest {
  @Test
  void everyReadingThatCanHaveSetThePasswordIsOffered(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("password"), "secret");
    PasswordFile password = new PasswordFile(file);
    assertThat(password.read()).isEqualTo("secret");
    assertThat(password.alternatives()).isEmpty();

    Files.writeString(file, "\uFEFFother \r\n", StandardCharsets.UTF_16LE);
    assertThat(password.read()).isEqualTo("other");
    assertThat(password.alternatives()).containsExactly("other ", "other \r\n");
  }

  @Test
  void thePasswordStaysWhileItsFileIsEmpty(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "old\n");
    PasswordFile password = new PasswordFile(file);
    assertThat(password.read()).isEqualTo("old");
    Files.writeString(file, "");
    assertThat(password.read()).isEqualTo("old");
    Files.writeString(file, "new\n");
    assertThat(password.read()).isEqualTo("new");
  }
}
