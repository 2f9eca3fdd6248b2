package io.kvorum.server.runtime.directory;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Removes group and world permissions from a member's existing files, which hold values, password
 * hashes and tokens. Files can have such permissions after they were copied or restored by other
 * tools, or when a volume was made accessible to a group. A permission that cannot be changed
 * causes a warning and does not stop the member.
 */
final class FilePermissionFixer {
  private static final Set<PosixFilePermission> OTHERS =
      PosixFilePermissions.fromString("---rwxrwx");

  private final List<String> warnings = new ArrayList<>();

  /** The paths whose permissions could not be changed, with the reason. */
  private final Map<Path, String> open = new LinkedHashMap<>();

  /**
   * Restricts a directory that belongs to the member, and everything in it. Symbolic links are not
   * followed, and files that this process cannot read are skipped.
   */
  void restrictAll(Path member) throws IOException {
    Files.walkFileTree(
        member,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            restrict(directory);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            restrict(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException unreadable) {
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /**
   * Restricts the member's files in a directory. The directory itself is restricted only if it
   * contains nothing else and has the same owner as the member's data.
   *
   * @param own recognizes the member's files by name; other files are not changed
   * @param member a directory that the member has created
   */
  void restrict(Path directory, Predicate<String> own, Path member) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.list(directory)) {
      files = all.toList();
    }
    boolean onlyOwnFiles = true;
    for (Path file : files) {
      if (own.test(file.getFileName().toString())) {
        restrict(file);
      } else {
        onlyOwnFiles = false;
      }
    }
    if (!isExposed(directory)) {
      return;
    }
    if (onlyOwnFiles && Files.getOwner(directory).equals(Files.getOwner(member))) {
      restrict(directory);
    } else {
      warnings.add(
          "other users may list "
              + directory
              + " (mode "
              + PosixFilePermissions.toString(Files.getPosixFilePermissions(directory))
              + "), which contains this member's WAL. Only their owner can read the WAL files"
              + " themselves. The mode of the directory was not changed, because it has another"
              + " owner or contains other files. Keep the WAL in a directory of its own with mode"
              + " 700");
    }
  }

  private void restrict(Path path) {
    try {
      if (Files.isSymbolicLink(path) || !isExposed(path)) {
        return;
      }
      Set<PosixFilePermission> owners = EnumSet.noneOf(PosixFilePermission.class);
      owners.addAll(Files.getPosixFilePermissions(path, LinkOption.NOFOLLOW_LINKS));
      owners.removeAll(OTHERS);
      Files.setPosixFilePermissions(path, owners);
    } catch (IOException denied) {
      open.put(path, denied.getMessage());
    }
  }

  private static boolean isExposed(Path path) throws IOException {
    Set<PosixFilePermission> given = EnumSet.copyOf(OTHERS);
    given.retainAll(Files.getPosixFilePermissions(path));
    return !given.isEmpty();
  }

  /** Returns warnings about everything that other users can still access. */
  List<String> warnings() {
    List<String> all = new ArrayList<>(warnings);
    open.entrySet().stream()
        .findFirst()
        .map(first ->
            "other users may read "
                + first.getKey()
                + (open.size() > 1
                    ? " and " + (open.size() - 1) + " more files with"
                    : ", which contains")
                + " data of this member, and their permissions could not be changed ("
                + first.getValue()
                + "); run chmod go-rwx on them")
        .ifPresent(all::add);
    return all;
  }
}
