package io.kvorum.server.process.crypto;

import static org.assertj.core.api.Assertions.assertThat;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharedLibraryTest {
  @Test
  void onlyTheWholeLibraryIsComplete(@TempDir Path directory) throws IOException {
    Path file = directory.resolve(CorrettoLibrary.FILE);
    assertThat(SharedLibrary.isComplete(file)).as("a missing file").isFalse();

    byte[] whole;
    try (InputStream in =
        AmazonCorrettoCryptoProvider.class.getResourceAsStream(CorrettoLibrary.FILE)) {
      whole = in.readAllBytes();
    }
    for (int size : new int[] {0, 63, 64, 1_000_000, whole.length - 1, whole.length}) {
      Files.write(file, Arrays.copyOf(whole, size));
      assertThat(SharedLibrary.isComplete(file))
          .as("%d bytes", size)
          .isEqualTo(size == whole.length);
    }
  }
}
