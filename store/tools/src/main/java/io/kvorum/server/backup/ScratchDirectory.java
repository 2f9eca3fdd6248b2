package io.kvorum.server.backup;

import io.kvorum.server.base.FileTrees;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;

/**
 * A private temporary directory for one run. It holds the store's data unencrypted, so it is
 * removed at the end of the run, on SIGINT and SIGTERM, and after a kill by the next run.
 *
 * <p>A run holds the lock on a file in its directory. A directory whose lock is free is abandoned.
 * A directory without a lock file, as older releases created it, is abandoned after a day.
 */
final class ScratchDirectory implements AutoCloseable {
  private static final String LOCK = "lock";
  private static final String NAMES = "kvorum-{backup,verify,segment}-[0-9]*";
  private static final Duration UNLOCKED_AGE = Duration.ofDays(1);
  private static final int DELETE_ATTEMPTS = 5;

  private final Path directory;
  private final FileChannel lock;
  private final PrintStream err;
  private final Thread onSignal = new Thread(this::remove, "scratch-cleanup");

  private ScratchDirectory(Path directory, FileChannel lock, PrintStream err) {
    this.directory = directory;
    this.lock = lock;
    this.err = err;
  }

  /** Creates the directory of the command "backup" or "verify", and removes abandoned ones. */
  static ScratchDirectory create(Path parent, String command, PrintStream err) throws IOException {
    if (!Files.isDirectory(parent) || !Files.isWritable(parent)) {
      throw new IOException(
          "cannot keep temporary files in "
              + parent.toAbsolutePath()
              + ": it is not a writable directory; choose another with --scratch");
    }
    Path directory = Files.createTempDirectory(parent, "kvorum-" + command + "-");
    // The file gets its name only once it is locked, or another run could take it for abandoned.
    Path unlocked = directory.resolve(LOCK + ".new");
    FileChannel lock =
        FileChannel.open(unlocked, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try {
      lock.lock();
      Files.move(unlocked, directory.resolve(LOCK));
    } catch (IOException unsupported) {
      // On a file system without locks, the directory is judged by its age.
      err.println("warning: cannot lock " + directory + ": " + unsupported.getMessage());
    }
    ScratchDirectory scratch = new ScratchDirectory(directory, lock, err);
    Runtime.getRuntime().addShutdownHook(scratch.onSignal);
    scratch.removeAbandoned(parent);
    return scratch;
  }

  Path directory() {
    return directory;
  }

  private void removeAbandoned(Path parent) {
    try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, NAMES)) {
      for (Path other : others) {
        try {
          if (!other.equals(directory) && isAbandoned(other)) {
            FileTrees.delete(other);
          }
        } catch (NoSuchFileException gone) {
          // Its own run, or another one, was removing it at the same time.
        }
      }
    } catch (IOException failed) {
      err.println("warning: cannot remove old temporary files in " + parent + ": " + failed);
    }
  }

  private boolean isAbandoned(Path other) throws IOException {
    if (!Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(directory))
        || Files.isSymbolicLink(other)) {
      return false;
    }
    if (!Files.exists(other.resolve(LOCK))) {
      Instant modified = Files.getLastModifiedTime(other).toInstant();
      return modified.isBefore(Instant.now().minus(UNLOCKED_AGE));
    }
    try (FileChannel channel = FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE)) {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException heldByThisProcess) {
      return false;
    }
  }

  /** After a signal the run still creates and renames files, which can make an attempt fail. */
  private void remove() {
    for (int attempt = 1; Files.exists(directory); attempt++) {
      try {
        FileTrees.delete(directory);
      } catch (IOException failed) {
        if (attempt >= DELETE_ATTEMPTS) {
          err.println(
              "warning: cannot remove the temporary directory " + directory + ": " + failed);
          return;
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    remove();
    lock.close();
    try {
      Runtime.getRuntime().removeShutdownHook(onSignal);
    } catch (IllegalStateException shuttingDown) {
      // The hook is running, and finds nothing left to do.
    }
  }
}
