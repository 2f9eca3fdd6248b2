package io.kvorum.server.base;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Copies data directories for tests. */
public final class Directories {
  private static final int ATTEMPTS_MAX = 20;

  private Directories() {}

  /**
   * Copies a directory with everything in it, as of one moment. The target may be an empty
   * directory. The copy begins again if a running member changes a file meanwhile, because a member
   * takes files of different moments for a restore, and then waits for all voters.
   */
  public static void copy(Path from, Path to) throws IOException {
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      if (copyUnchanged(from, to)) {
        return;
      }
      if (Files.exists(to)) {
        FileTrees.delete(to);
      }
    }
    throw new IOException(from + " changed during each of " + ATTEMPTS_MAX + " copies");
  }

  private static boolean copyUnchanged(Path from, Path to) throws IOException {
    try {
      List<String> names = names(from);
      for (String name : names) {
        if (Files.isDirectory(from.resolve(name))) {
          Files.createDirectories(to.resolve(name));
        } else {
          Files.copy(from.resolve(name), to.resolve(name));
        }
      }
      for (String name : names) {
        Path copy = to.resolve(name);
        if (!Files.isDirectory(copy) && Files.mismatch(from.resolve(name), copy) >= 0) {
          return false;
        }
      }
      return names.equals(names(from));
    } catch (NoSuchFileException vanished) {
      return false;
    } catch (UncheckedIOException unlisted) {
      if (unlisted.getCause() instanceof NoSuchFileException) {
        return false;
      }
      throw unlisted.getCause();
    }
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.map(path -> directory.relativize(path).toString()).sorted().toList();
    }
  }
}
