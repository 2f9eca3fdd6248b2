package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.runtime.directory.DataDirectory.RefusedException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The locks of a member's directories, and the guards that tell whether the paths still lead to
 * them.
 */
final class DirectoryLocks implements Closeable {
  /** A running member creates a deleted lock file again within this time, which is three checks. */
  private static final long RENEWAL_MILLIS = 1_500;

  private final Path member;
  private final Path log;
  private final Path store;
  private final DirectoryLock lock;

  /** The same as {@link #lock} while the WAL directory has no lock of its own. */
  private DirectoryLock logLock;

  /**
   * Likewise for the store, which another data directory can reach only through a link or a mount.
   */
  private DirectoryLock storeLock;

  private Optional<Object> storeInode = Optional.empty();

  private DirectoryLocks(Path root, Path log, DirectoryLock lock) {
    this.member = root.resolve("member");
    this.log = log;
    this.store = member.resolve("store");
    this.lock = lock;
    this.logLock = lock;
    this.storeLock = lock;
  }

  /**
   * Locks only the data directory, because the others may not exist yet. See {@link #lockParts}.
   */
  static DirectoryLocks exclusive(Path root, Path log) throws IOException, RefusedException {
    Path member = root.resolve("member");
    if (new WalIdentity(member, log).exists() && !(hasLockFile(member) && hasLockFile(log))) {
      awaitRenewal();
    }
    return new DirectoryLocks(root, log, lockMember(root));
  }

  private static boolean hasLockFile(Path directory) throws IOException {
    return CheckedFiles.exists(directory.resolve(DirectoryLock.NAME));
  }

  private static void awaitRenewal() throws InterruptedIOException {
    try {
      Thread.sleep(RENEWAL_MILLIS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("stopped while waiting for the lock of the data directory");
    }
  }

  static DirectoryLock lockMember(Path root) throws IOException, RefusedException {
    return new DirectoryLock(root, root.resolve("member").resolve(DirectoryLock.NAME), false);
  }

  static DirectoryLock lockWal(Path wal) throws IOException, RefusedException {
    return new DirectoryLock(wal, wal.resolve(DirectoryLock.NAME), false);
  }

  void lockParts() throws IOException, RefusedException {
    storeInode = DirectoryLock.inode(store);
    if (!Files.isSameFile(log, member)) {
      logLock = lockWal(log);
    }
    if (CheckedFiles.isSymbolicLink(store) || MountPoints.contains(store)) {
      // A visible file would make an empty store look restored.
      storeLock = new DirectoryLock(store, store.resolve("." + DirectoryLock.NAME), false);
    }
  }

  /** Keeps members out, but not other readers. It creates no file. */
  static DirectoryLocks shared(Path root, Path log) throws IOException, RefusedException {
    Path member = root.resolve("member");
    // A copy of a directory may lack the empty lock file. The marker then stands in, so that there
    // is a channel to close.
    Path file =
        Stream.of(DirectoryLock.NAME, MarkerFile.NAME, MarkerFile.NAME + ".copy")
            .map(member::resolve)
            .filter(Files::exists)
            .findFirst()
            .orElseThrow();
    DirectoryLocks locks = new DirectoryLocks(root, log, new DirectoryLock(root, file, true));
    try {
      if (CheckedFiles.exists(log.resolve(DirectoryLock.NAME)) && !Files.isSameFile(log, member)) {
        locks.logLock = new DirectoryLock(log, log.resolve(DirectoryLock.NAME), true);
      }
      return locks;
    } catch (IOException | RefusedException | RuntimeException e) {
      locks.close();
      throw e;
    }
  }

  void checkMember() throws IOException {
    lock.renewOrCheck("genesis");
  }

  void checkMemberAndStore() throws IOException {
    checkMember();
    // A missing store is damage, which a repair handles.
    Optional<Object> found = DirectoryLock.inode(store);
    if (found.isPresent() && !found.equals(storeInode)) {
      throw DirectoryLock.replaced(store);
    }
  }

  void checkMemberAndLog() throws IOException {
    checkMember();
    if (log.equals(member.resolve("log"))) {
      // The member repairs an emptied log, unless that may be a volume that is not mounted.
      logLock.check(true);
    } else if (logLock != lock) {
      logLock.renewOrCheck(WalIdentity.NAME);
    }
  }

  @Override
  public void close() throws IOException {
    try (lock;
        var _ = storeLock) {
      logLock.close();
    }
  }
}
