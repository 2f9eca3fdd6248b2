package io.kvorum.server.base;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Operations on a directory with everything in it. */
public final class FileTrees {
  private FileTrees() {}

  /**
   * Deletes a directory recursively. Symbolic links are deleted, not followed.
   *
   * @throws java.nio.file.NoSuchFileException if the directory does not exist
   */
  public static void delete(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.toList().reversed()) {
        Files.deleteIfExists(file);
      }
    } catch (UncheckedIOException failed) {
      throw failed.getCause();
    }
  }
}
