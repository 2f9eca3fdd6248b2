package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;

/** Creates private directories, and tells what a directory holds. */
public final class Directories {
  /** At the top of each ext4 volume, a blank one too. */
  static final String LOST_AND_FOUND = "lost+found";

  private Directories() {}

  public static boolean hasLog(Path directory) throws IOException {
    return CheckedFiles.list(directory).stream()
        .anyMatch(file -> SegmentedLog.isOwn(file.getFileName().toString()));
  }

  static void make(Path directory) throws IOException {
    if (!CheckedFiles.isDirectory(directory)) {
      try {
        Files.createDirectories(
            directory,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      } catch (NotDirectoryException e) {
        throw new IOException("a part of the path " + directory + " is not a directory", e);
      } catch (FileAlreadyExistsException e) {
        throw new IOException(
            "cannot create the directory "
                + directory
                + ", because "
                + e.getFile()
                + " is a file or a broken link; mount the missing volume, or correct the path",
            e);
      }
    }
  }

  /**
   * File systems and provisioning tools leave hidden files, such as {@code .snapshot} and {@code
   * .keep}. A member has none in its store.
   */
  public static boolean hasVisibleFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .anyMatch(name -> !name.startsWith(".") && !name.equals(LOST_AND_FOUND));
    }
  }

  /**
   * Whether a directory holds nothing but what a new file system has, and entries of these names.
   */
  public static boolean isEmpty(Path directory, String... ignored) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .allMatch(name -> name.equals(LOST_AND_FOUND) || List.of(ignored).contains(name));
    }
  }
}
