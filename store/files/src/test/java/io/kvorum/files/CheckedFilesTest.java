package io.kvorum.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckedFilesTest {
  @TempDir Path temp;

  @Test
  void onlyAProvenAbsenceIsAnAnswer() throws IOException {
    Path file = Files.createFile(temp.resolve("file"));
    assertThat(CheckedFiles.exists(file.resolve("below"))).isFalse();
    assertThat(CheckedFiles.list(temp.resolve("missing"))).isEmpty();
    assertThat(CheckedFiles.list(temp)).containsExactly(file);
    Path loop = Files.createSymbolicLink(temp.resolve("loop"), temp.resolve("loop"));
    assertThatThrownBy(() -> CheckedFiles.exists(loop)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> CheckedFiles.usableBytes(loop)).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aListingFailsIfAnyOfItsCallsFails(int call) throws IOException {
    Files.createFile(temp.resolve("a"));
    Files.createFile(temp.resolve("b"));
    Path faulty =
        new FaultyFileSystem(new FaultyFileSystem.FailOnce(call, FaultyFileSystem.EIO)).wrap(temp);
    assertThatThrownBy(() -> CheckedFiles.list(faulty)).isInstanceOf(IOException.class);
  }
}
