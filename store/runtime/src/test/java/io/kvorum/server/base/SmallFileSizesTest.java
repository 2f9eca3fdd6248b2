package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads files of the largest documented size, one byte less and one byte more. */
class SmallFileSizesTest {
  private static final int MIB = 1 << 20;

  @TempDir Path folder;

  private Path file(int bytes) throws IOException {
    return Files.writeString(folder.resolve("file"), "a".repeat(bytes));
  }

  @Test
  void aConfigurationFileMayHaveOneMebibyte() throws IOException {
    assertThat(TextFile.read(file(MIB - 1))).hasSize(MIB - 1);
    assertThat(TextFile.read(file(MIB))).hasSize(MIB);
    assertThatThrownBy(() -> TextFile.read(file(MIB + 1))).hasMessageContaining("limit of 1 MiB");
  }

  @Test
  void aFileWithACopyCountsAsDamagedAboveOneMebibyte() throws IOException {
    Files.writeString(folder.resolve("file.copy"), "copy");
    for (int bytes = MIB - 1; bytes <= MIB + 1; bytes++) {
      assertThat(new DuplicatedFile(file(bytes), _ -> true).read().orElseThrow())
          .hasSize(bytes <= MIB ? bytes : "copy".length());
    }
  }
}
