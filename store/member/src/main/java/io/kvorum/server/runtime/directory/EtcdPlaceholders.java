package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.server.migrate.EtcdDatabase;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The files in {@code member/snap} and {@code member/wal} of a directory that has data. Units and
 * init containers written for etcd test for these paths, and wipe or remove a member without them.
 */
final class EtcdPlaceholders {
  /** etcd takes any file with this suffix for a WAL, and then refuses its name. */
  private static final String WAL = "placeholder.wal";

  static final List<String> NAMES = List.of("db", WAL);

  private final Path member;
  private final Path database;
  private final Path wal;

  EtcdPlaceholders(Path member) {
    this.member = member;
    this.database = member.resolve("snap/db");
    this.wal = member.resolve("wal").resolve(WAL);
  }

  boolean exist() throws IOException {
    return EtcdDatabase.isPlaceholder(database) || CheckedFiles.exists(wal);
  }

  /** Writes what is missing. A database with data is left, and so is the member's own WAL. */
  void write() throws IOException {
    if (!EtcdDatabase.isPlaceholder(database) && !EtcdDatabase.holdsData(database)) {
      replaceDatabase();
    }
    if (!CheckedFiles.exists(wal) && !Directories.hasLog(wal.getParent())) {
      writeWal();
    }
  }

  /** The caller has proven that the file holds no data, or that it is kept elsewhere. */
  void replaceDatabase() throws IOException {
    replace(database, EtcdDatabase.placeholder());
  }

  void writeWal() throws IOException {
    replace(wal, ("This file is " + EtcdDatabase.PLACEHOLDER + ".\n").getBytes(UTF_8));
  }

  private void replace(Path file, byte[] content) throws IOException {
    PrivateFiles.makeDirectories(file.getParent());
    PrivateFiles.replace(file, content);
    try (FileChannel directory = FileChannel.open(member)) {
      directory.force(true);
    }
  }

  /** Removes them from a directory that holds no data. */
  void remove() throws IOException {
    for (Path file : EtcdDatabase.isPlaceholder(database) ? List.of(database, wal) : List.of(wal)) {
      Path parent = file.getParent();
      if (Files.deleteIfExists(file)
          && !CheckedFiles.isSymbolicLink(parent)
          && !MountPoints.contains(parent)
          && CheckedFiles.list(parent).isEmpty()) {
        Files.delete(parent);
      }
    }
  }
}
