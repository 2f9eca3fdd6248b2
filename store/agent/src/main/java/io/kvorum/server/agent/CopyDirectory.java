package io.kvorum.server.agent;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.logging.Log;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** The directory of the copy: locked against a second agent, and, when it is a temporary one, gone with its agent. */
final class CopyDirectory implements AutoCloseable {
  private static final Log LOG = Log.of(CopyDirectory.class);

  private final Path given;
  private Path path;
  private Closeable ownership;
  private Optional<Object> lockKey;

  private CopyDirectory(Path given, Path path, Closeable ownership) throws IOException {
    this.given = given;
    this.path = path;
    this.ownership = ownership;
    this.lockKey = readLockKey();
  }

  /**
   * @param given null for a temporary one
   * @throws IOException when it cannot be used, or another process uses it
   */
  static CopyDirectory open(Path given) throws IOException {
    if (given == null) {
      ScratchDirectory scratch = ScratchDirectory.forAgent(Path.of(System.getProperty("java.io.tmpdir")), LOG::warn);
      return new CopyDirectory(null, scratch.directory(), scratch);
    }
    Path path = made(given);
    FileChannel lock = FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (!isMine(lock)) {
      lock.close();
      throw new IOException("--data-dir: " + path + " is in use by another process");
    }
    return new CopyDirectory(given, path, lock);
  }

  /** One that is there keeps its mode: what is copied lies in folders below, which are their owner's alone. */
  private static Path made(Path given) throws IOException {
    if (CheckedFiles.isDirectory(given)) {
      return given;
    }
    return Files.createDirectories(given, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
  }

  private static boolean isMine(FileChannel channel) throws IOException {
    try {
      // Held until the channel is closed.
      FileLock held = channel.tryLock();
      return held != null;
    } catch (OverlappingFileLockException sameProcess) {
      return false;
    }
  }

  private Optional<Object> readLockKey() throws IOException {
    return CheckedFiles.attributes(path.resolve("lock")).map(BasicFileAttributes::fileKey);
  }

  /** Opens the directory again if the host has cleaned it. A temporary one gets a new name, because any user can take the old one. */
  synchronized Path prepare() throws IOException {
    if (lockKey.isEmpty() || !lockKey.equals(readLockKey())) {
      Files.createDirectories(path.toAbsolutePath().getParent());
      CopyDirectory next = open(given);
      close();
      path = next.path;
      ownership = next.ownership;
      lockKey = next.lockKey;
    }
    return path;
  }

  synchronized Path path() {
    return path;
  }

  /** Best effort: what stays is deleted by the next agent, or with the pod. */
  @Override
  public synchronized void close() throws IOException {
    ownership.close();
  }
}
