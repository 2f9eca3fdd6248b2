package io.kvorum.server.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.server.base.PrivateFiles;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps etcd and Kvorum out of each other's directories. Both take the same flags, so one is easily
 * started in place of the other.
 *
 * <p>etcd ignores files that it does not know. It would start empty beside Kvorum's data, and it
 * deletes a {@code --wal-dir} in which it finds no WAL of its own. Two guards stop it before that:
 *
 * <ul>
 *   <li>{@code member/.touch} is a directory. Before etcd creates anything, it tests that it can
 *       write a file of that name. Nothing named {@code member/snap} would do: earlier releases of
 *       Kvorum refuse it as etcd's data, unless it is a dangling link, which {@code kubeadm
 *       upgrade} fails to back up.
 *   <li>A separate WAL directory holds a file whose name ends in {@code .wal}, which etcd tries to
 *       open as its own WAL and cannot.
 * </ul>
 */
final class EtcdDirectoryGuard {
  static final String WAL_GUARD = "kvorum-not-etcd.wal";

  private static final Log LOG = Log.of(EtcdDirectoryGuard.class);

  private static final String MEMBER_GUARD_TEXT =
      "This data directory belongs to Kvorum. The directory .touch stops etcd from starting on it,"
          + " because etcd cannot read the data and would start empty.\n"
          + "To move to etcd, run kvorum export and then etcdutl snapshot restore.\n";

  private static final String WAL_GUARD_TEXT =
      "This directory holds the Raft log of Kvorum. This file stops etcd from deleting it.\n";

  private final Path root;
  private final Path member;
  private final Path log;

  /** Takes the data directory and the WAL directory, which may be inside it. */
  EtcdDirectoryGuard(Path root, Path log) {
    this.root = root;
    this.member = root.resolve("member");
    this.log = log;
  }

  /** Refuses directories in which etcd has run, and says how to go on. Changes nothing. */
  void requireAbsent() throws IOException, DataDirectory.RefusedException {
    boolean ownData = Files.exists(member.resolve("genesis"));
    boolean foreignWal = holdsEtcdWal(log);
    List<String> found =
        Stream.of("wal", "snap")
            .filter(name -> Files.exists(member.resolve(name)))
            .filter(name -> foreignWal || !isLog(member.resolve(name)))
            .map(name -> "member/" + name)
            .toList();
    String names = String.join(" and ", found);
    if (ownData && foreignWal) {
      throw new DataDirectory.RefusedException(
          "--wal-dir "
              + log
              + " holds a WAL of etcd instead of the log of "
              + root
              + ". If this is the right directory, etcd was started on it and deleted this"
              + " member's log. Replace this member or restore a backup. The data up to the last"
              + " checkpoint is still in member/store; docs/troubleshooting.md says how to export"
              + " it");
    }
    if (ownData && !found.isEmpty()) {
      throw new DataDirectory.RefusedException(
          root
              + " holds data of both Kvorum and etcd: etcd was started on this directory and began"
              + " with an empty store. Kvorum's data is unchanged. To get it back, stop etcd, move "
              + names
              + " out of the directory, and try again. Whatever was written through etcd is only"
              + " in member/snap/db");
    }
    if (!found.isEmpty()) {
      throw new DataDirectory.RefusedException(
          root
              + " holds data of etcd ("
              + names
              + "). A member that starts on this directory converts it, provided that etcd's"
              + " database and WAL are both there (docs/migration.md)");
    }
    if (foreignWal) {
      throw new DataDirectory.RefusedException(
          "--wal-dir " + log + " holds a WAL of etcd; give Kvorum an empty directory for its WAL");
    }
  }

  private boolean isLog(Path directory) {
    return directory.toAbsolutePath().normalize().equals(log.toAbsolutePath().normalize());
  }

  private static boolean holdsEtcdWal(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .anyMatch(name -> name.endsWith(".wal") && !name.equals(WAL_GUARD));
    }
  }

  /**
   * Puts the guards in place, durably, where they are missing. A guard that cannot be written, on a
   * full disk for example, is logged and does not stop the member.
   */
  void guard() {
    try {
      if (!isLog(member.resolve("log")) && !Files.exists(log.resolve(WAL_GUARD))) {
        PrivateFiles.replace(log.resolve(WAL_GUARD), WAL_GUARD_TEXT.getBytes(UTF_8));
      }
      Path explanation = member.resolve(".touch").resolve("README");
      if (!Files.exists(explanation)) {
        PrivateFiles.makeDirectories(explanation.getParent());
        try (FileChannel directory = FileChannel.open(member, StandardOpenOption.READ)) {
          directory.force(true);
        }
        PrivateFiles.replace(explanation, MEMBER_GUARD_TEXT.getBytes(UTF_8));
      }
    } catch (IOException e) {
      LOG.warn(
          "cannot protect the data directory from etcd; never start etcd on it",
          "data-dir",
          root.toString(),
          "error",
          e.toString());
    }
  }
}
