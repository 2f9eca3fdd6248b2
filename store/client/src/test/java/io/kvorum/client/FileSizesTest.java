package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads files of the largest documented size, one byte less and one byte more. */
class FileSizesTest {
  private static final int MIB = 1 << 20;

  @TempDir Path folder;

  private Path file(int bytes) throws IOException {
    return Files.writeString(folder.resolve("file"), "a".repeat(bytes));
  }

  @Test
  void aFileWithAPasswordOrTokensMayHaveOneMebibyte() throws IOException {
    for (int bytes = MIB - 1; bytes <= MIB; bytes++) {
      assertThat(new PasswordFile(file(bytes)).read()).hasSize(bytes);
      assertThat(TokenFile.text(file(bytes))).hasSize(bytes);
    }
    Path above = file(MIB + 1);
    assertThatThrownBy(new PasswordFile(above)::read).hasMessageContaining("limit of 1 MiB");
    assertThatThrownBy(() -> TokenFile.text(above)).hasMessageContaining("limit of 1 MiB");
  }

  @Test
  void aPemFileMayHaveFourMebibytes() throws IOException {
    for (int bytes = 4 * MIB - 1; bytes <= 4 * MIB; bytes++) {
      assertThat(Tls.Pem.in(file(bytes)).read()).hasSize(bytes);
    }
    assertThatThrownBy(Tls.Pem.in(file(4 * MIB + 1))::read).hasMessageContaining("limit of 4 MiB");
  }
}
