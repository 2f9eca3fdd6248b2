package io.kvorum.files;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Queries that throw when the file system fails. Their namesakes in {@link Files} return false
 * then, which makes an unreadable directory look empty.
 */
public final class CheckedFiles {
  /** Callers can add sizes to this without an overflow. */
  private static final long UNLIMITED_BYTES = 1L << 56;

  private CheckedFiles() {}

  /** Returns nothing only if the file is proven to be absent. */
  public static Optional<BasicFileAttributes> attributes(Path file, LinkOption... options)
      throws IOException {
    try {
      return Optional.of(Files.readAttributes(file, BasicFileAttributes.class, options));
    } catch (IOException failure) {
      if (FileErrors.isAbsence(failure)) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  public static boolean exists(Path file, LinkOption... options) throws IOException {
    return attributes(file, options).isPresent();
  }

  public static boolean isDirectory(Path file, LinkOption... options) throws IOException {
    return attributes(file, options).filter(BasicFileAttributes::isDirectory).isPresent();
  }

  public static boolean isRegularFile(Path file, LinkOption... options) throws IOException {
    return attributes(file, options).filter(BasicFileAttributes::isRegularFile).isPresent();
  }

  public static boolean isSymbolicLink(Path file) throws IOException {
    return attributes(file, LinkOption.NOFOLLOW_LINKS)
        .filter(BasicFileAttributes::isSymbolicLink)
        .isPresent();
  }

  /**
   * Returns the free space of a file's volume. {@link File#getUsableSpace} reports an error as 0. A
   * file system that reports no size, such as ramfs, counts as nearly unlimited.
   */
  public static long usableBytes(Path file) throws IOException {
    File volume = file.toFile();
    long free = volume.getUsableSpace();
    if (free == 0 && volume.getTotalSpace() == 0) {
      // These calls are slower, but they throw at an error.
      FileStore store = Files.getFileStore(file);
      return store.getTotalSpace() == 0 ? UNLIMITED_BYTES : store.getUsableSpace();
    }
    return free > 0 ? free : volume.getUsableSpace();
  }

  /** Returns all entries of a directory in order, and none if there is no such directory. */
  public static List<Path> list(Path directory) throws IOException {
    if (!isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    } catch (UncheckedIOException incomplete) {
      throw incomplete.getCause();
    }
  }
}
