package io.kvorum.server.process.crypto;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharedLibraryTest {
  @Test
  void onlyTheUnchangedLibraryOfEachArchitectureIsIntact(@TempDir Path directory)
      throws IOException {
    Path file = directory.resolve(CorrettoLibrary.FILE);
    assertThat(SharedLibrary.isIntact(file)).as("a missing file").isFalse();

    String resource = "com/amazon/corretto/crypto/provider/" + CorrettoLibrary.FILE;
    List<URL> libraries = getClass().getClassLoader().resources(resource).toList();
    assertThat(libraries).as("the libraries for amd64 and arm64").hasSize(2);
    for (URL library : libraries) {
      byte[] whole;
      try (InputStream in = library.openStream()) {
        whole = in.readAllBytes();
      }
      for (int size : new int[] {0, 63, 64, 1_000_000, whole.length - 1, whole.length}) {
        Files.write(file, Arrays.copyOf(whole, size));
        assertThat(SharedLibrary.isIntact(file))
            .as("%d bytes of %s", size, library)
            .isEqualTo(size == whole.length);
      }
      whole[400 * 4096] ^= 1;
      Files.write(file, whole);
      assertThat(SharedLibrary.isIntact(file)).as("a flipped bit in %s", library).isFalse();
    }
  }
}
