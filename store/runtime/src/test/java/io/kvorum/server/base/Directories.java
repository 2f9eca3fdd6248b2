package io.kvorum.server.base;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Copies data directories for tests. */
public final class Directories {
  private static final int ATTEMPTS_MAX = 20;

  private Directories() {}

  /**
   * Copies a directory with everything in it. The target may be an empty directory. The copy begins
   * again if a running member renames or deletes a file meanwhile, as when it seals a segment.
   */
  public static void copy(Path from, Path to) throws IOException {
    for (int attempt = 1; ; attempt++) {
      List<Path> copied = new ArrayList<>();
      try (Stream<Path> all = Files.walk(from)) {
        for (Path path : all.toList()) {
          Path target = to.resolve(from.relativize(path).toString());
          if (Files.isDirectory(path)) {
            Files.createDirectories(target);
          } else {
            copied.add(Files.copy(path, target));
          }
        }
        return;
      } catch (NoSuchFileException | UncheckedIOException vanished) {
        if (attempt == ATTEMPTS_MAX) {
          throw vanished;
        }
        for (Path file : copied) {
          Files.delete(file);
        }
      }
    }
  }
}
