package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFileTest {
  @Test
  void aFileMayHaveTwoMebibytes(@TempDir Path directory) throws IOException {
    int limit = 2 << 20;
    Path file = directory.resolve("state.json");
    for (int bytes = limit - 1; bytes <= limit; bytes++) {
      assertThat(StateFile.read(Files.writeString(file, " ".repeat(bytes)))).hasSize(bytes);
    }
    Files.writeString(file, " ".repeat(limit + 1));
    assertThatThrownBy(() -> StateFile.read(file))
        .hasMessage(file + ": larger than the limit of 2 MiB");
  }
}
