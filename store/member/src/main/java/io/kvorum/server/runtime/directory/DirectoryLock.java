package io.kvorum.server.runtime.directory;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.files.WriteGuard;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Optional;

/**
 * The lock of a data directory or a WAL directory. It keeps other processes out, and tells its
 * holder whether the path still leads to the directory that it has locked.
 */
final class DirectoryLock implements WriteGuard, Closeable {
  static final String NAME = "lock";

  /** Links to all files that this process has open. */
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

  private final Path file;
  private final Optional<Object> directoryInode;
  private Optional<Object> fileInode;
  private FileChannel channel;

  /** The witness of {@link #renewOrCheck}, as it was while the first lock file was in place. */
  private Optional<FileIdentity> witnessed = Optional.empty();

  private boolean renewed;

  /** A file system may give the inode of a deleted file to the next one. */
  private record FileIdentity(Object inode, FileTime created) {}

  /** Takes the lock. A refusal names {@code shown} as the directory that is in use. */
  DirectoryLock(Path shown, Path file, boolean shared)
      throws IOException, DataDirectory.RefusedException {
    this.file = file;
    this.directoryInode = inode(file.getParent());
    if (!tryLock(shared)) {
      throw new DataDirectory.RefusedException(
          shown + " is in use by another process (" + file + " is locked)");
    }
  }

  private boolean tryLock(boolean shared) throws IOException {
    // No other thread may open the file between the look at the descriptors and the lock.
    synchronized (DirectoryLock.class) {
      if (isOpenHere()) {
        return false;
      }
      FileChannel opened = shared ? FileChannel.open(file) : PrivateFiles.open(file);
      boolean locked = false;
      try {
        if (opened.tryLock(0, Long.MAX_VALUE, shared) != null) {
          fileInode = inode(file);
          channel = opened;
          locked = true;
        }
      } catch (OverlappingFileLockException heldInThisProcess) {
        // That is refused like any other holder.
      } finally {
        if (!locked) {
          opened.close();
        }
      }
      return locked;
    }
  }

  /** The kernel drops a process's lock when the process closes any descriptor of the file. */
  private boolean isOpenHere() throws IOException {
    if (!CheckedFiles.exists(file)) {
      return false;
    }
    String wanted = file.toRealPath().toString();
    for (Path descriptor : CheckedFiles.list(DESCRIPTORS)) {
      try {
        if (wanted.equals(Files.readSymbolicLink(descriptor).toString())) {
          return true;
        }
      } catch (IOException closedMeanwhile) {
        // It holds no lock then.
      }
    }
    return false;
  }

  static Optional<Object> inode(Path path) throws IOException {
    return CheckedFiles.attributes(path).map(BasicFileAttributes::fileKey);
  }

  @Override
  public void check() throws IOException {
    check(false);
  }

  /**
   * Looks at the lock file once, so that its deletion cannot fall between a renewal and the check.
   *
   * @param renews takes the lock again if only its file was deleted
   */
  synchronized void check(boolean renews) throws IOException {
    Optional<Object> found = inode(file);
    // A copy that consists of hard links has the same lock file.
    if (!inode(file.getParent()).equals(directoryInode)
        || !(found.isEmpty() ? renews && renew() : found.equals(fileInode))) {
      throw replaced(file.getParent());
    }
  }

  static ReplacedException replaced(Path directory) {
    return new ReplacedException(
        directory
            + " is not the directory that this member has locked: it was moved, emptied,"
            + " unmounted or replaced. The member stops without writing to it. Check that the"
            + " right directory is in place, and start the member again");
  }

  private boolean renew() throws IOException {
    FileChannel old = channel;
    if (!old.isOpen() || !tryLock(false)) {
      return false;
    }
    old.close();
    renewed = true;
    return true;
  }

  /**
   * As {@link #check}, but survives the deletion of the lock file. The witness then shows that the
   * directory was not emptied, so it must be a file that a running member never replaces.
   */
  synchronized void renewOrCheck(String witness) throws IOException {
    Optional<FileIdentity> found =
        CheckedFiles.attributes(file.resolveSibling(witness))
            .map(attributes -> new FileIdentity(attributes.fileKey(), attributes.creationTime()));
    if (renewed && !found.equals(witnessed)) {
      throw replaced(file.getParent());
    }
    check(found.isPresent() && found.equals(witnessed));
    witnessed = found;
  }

  @Override
  public synchronized void close() throws IOException {
    channel.close();
  }
}
