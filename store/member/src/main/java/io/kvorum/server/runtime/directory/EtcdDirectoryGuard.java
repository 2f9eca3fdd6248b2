package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.logging.Log;
import io.kvorum.server.migrate.EtcdDatabase;
import io.kvorum.server.migrate.EtcdWalDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Keeps etcd and Kvorum out of each other's directories. Both take the same flags, so one is easily
 * started in place of the other.
 *
 * <p>etcd ignores files that it does not know. It would start empty beside Kvorum's data, and it
 * deletes a {@code --wal-dir} in which it finds no WAL of its own. Two guards stop it before that:
 *
 * <ul>
 *   <li>{@code member/.touch} is a directory. Before etcd creates anything, it tests that it can
 *       write a file of that name.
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
      "This directory holds the Raft log of Kvorum. This file stops etcd from deleting it.\n"
          + "Its data directory is %s\n";

  private final Path root;
  private final Path member;
  private final Path log;

  /** Takes the data directory and the WAL directory, which may be inside it. */
  EtcdDirectoryGuard(Path root, Path log) {
    this.root = root;
    this.member = root.resolve("member");
    this.log = log;
  }

  /**
   * Refuses directories that hold data of etcd, and says how to go on. It changes nothing. Empty
   * directories and the empty database of a failed start are no data.
   */
  void requireAbsent() throws IOException, DataDirectory.RefusedException {
    boolean ownData = CheckedFiles.exists(member.resolve("genesis"));
    boolean foreignWal = holdsEtcdWal(log);
    boolean defaultWal = holdsEtcdWal(member.resolve("wal"));
    boolean database = EtcdDatabase.holdsData(database());
    if (ownData && foreignWal && !Directories.hasLog(log)) {
      throw new DataDirectory.RefusedException(
          "--wal-dir "
              + log
              + " holds a WAL of etcd instead of the log of "
              + root
              + ". If you have restored a snapshot there, move everything but snap and wal out of "
              + member
              + ". Otherwise, if this is the right directory, etcd was started on it and deleted"
              + " this member's log. Replace this member while the others have a quorum, or restore"
              + " a backup. The data up to the last checkpoint is still in member/store;"
              + " docs/troubleshooting.md says how to export it");
    }
    if (ownData && (foreignWal || defaultWal || database)) {
      throw new DataDirectory.RefusedException(mixture(foreignWal, defaultWal));
    }
    if (database) {
      throw new DataDirectory.RefusedException(
          root
              + " holds data of etcd (member/snap). A member that starts on this directory converts"
              + " it, provided that etcd's database and WAL are both there (docs/migration.md)");
    }
    if (defaultWal) {
      throw new DataDirectory.RefusedException(
          root
              + " holds data of etcd (member/wal), but its database "
              + database()
              + " is missing or empty. Mount its volume or put it back. If it is lost, start etcd"
              + " once, which may rebuild it from the WAL, or "
              + StartException.REPLACE);
    }
    if (foreignWal) {
      throw new DataDirectory.RefusedException(
          "--wal-dir "
              + log
              + " holds a WAL of etcd, but "
              + root
              + " lacks its database; set --data-dir as it was for etcd, or give a new member an"
              + " empty directory for its WAL");
    }
    boolean anyOwnFile =
        DataDirectory.isMember(root) || !CheckedFiles.list(member.resolve("store")).isEmpty();
    if (!ownData && !anyOwnFile && new EtcdPlaceholders(member).exist()) {
      throw new DataDirectory.RefusedException(
          "%s has no member's data, only %s. To start empty, delete %s"
              .formatted(root, EtcdDatabase.PLACEHOLDER, member));
    }
  }

  /** Only the user knows which data counts, so both ways are named, and neither deletes a file. */
  private String mixture(boolean foreignWal, boolean defaultWal) throws IOException {
    List<String> etcd = new ArrayList<>();
    if (foreignWal) {
      etcd.add("etcd's *.wal files in " + log);
    } else if (defaultWal) {
      etcd.add("member/wal");
    }
    if (CheckedFiles.exists(member.resolve("snap"))) {
      etcd.add("member/snap");
    }
    return root
        + " holds data of both Kvorum and etcd: a restored snapshot was copied into it, or etcd was"
        + " started on it. Both are unchanged. To start on etcd's files, as after a restore, move"
        + " everything but snap and wal out of "
        + member
        + (log.startsWith(member.resolve("log")) ? "" : ", and all but *.wal out of " + log)
        + ". To go on with Kvorum's data instead, stop etcd, and move "
        + String.join(" and ", etcd)
        + " out of the directory. Keep the moved files until you have checked the result";
  }

  private Path database() {
    return member.resolve("snap").resolve("db");
  }

  private boolean isLog(Path directory) {
    return directory.toAbsolutePath().normalize().equals(log.toAbsolutePath().normalize());
  }

  private static boolean holdsEtcdWal(Path directory) throws IOException {
    return !EtcdWalDirectory.list(directory).isEmpty();
  }

  /** Whether the guard of a separate WAL directory names this data directory as its last user. */
  boolean ownsWal() throws IOException {
    Path guard = log.resolve(WAL_GUARD);
    return CheckedFiles.isRegularFile(guard)
        && Files.size(guard) == walGuard().length
        && Arrays.equals(Files.readAllBytes(guard), walGuard());
  }

  private byte[] walGuard() {
    return WAL_GUARD_TEXT.formatted(root.toAbsolutePath().normalize()).getBytes(UTF_8);
  }

  /** Removes the guards, from a directory that holds no data of Kvorum. */
  void remove() throws IOException {
    new EtcdPlaceholders(member).remove();
    Files.deleteIfExists(log.resolve(WAL_GUARD));
    removeMemberGuard(member);
  }

  /** Also removes the file of that name which etcd leaves if it is killed while it tests. */
  static void removeMemberGuard(Path member) throws IOException {
    if (CheckedFiles.exists(member.resolve(".touch"))) {
      FileTrees.delete(member.resolve(".touch"));
    }
  }

  /**
   * Puts the guards in place, durably, where they are missing. A guard that cannot be written, on a
   * full disk for example, is logged and does not stop the member.
   */
  void guard() {
    try {
      if (!isLog(member.resolve("log")) && !ownsWal()) {
        PrivateFiles.replace(log.resolve(WAL_GUARD), walGuard());
      }
      Path explanation = member.resolve(".touch").resolve("README");
      if (!CheckedFiles.exists(explanation)) {
        if (CheckedFiles.isRegularFile(explanation.getParent())) {
          removeMemberGuard(member);
        }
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
