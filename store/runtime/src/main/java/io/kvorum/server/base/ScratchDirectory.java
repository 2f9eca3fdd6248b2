package io.kvorum.server.base;

import io.kvorum.files.CheckedFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * A private temporary directory for one run. It holds the store's data unencrypted, so it is
 * removed at the end of the run, on SIGINT and SIGTERM, and after a kill by the next run.
 *
 * <p>A run holds the lock on a file in its directory. A directory whose lock is free is abandoned.
 * A directory without a lock file, as older releases created it, is abandoned after a day.
 */
public final class ScratchDirectory implements Closeable {
  private static final String LOCK = "lock";

  /** The random number is longer than a date and time in the name of a user's own directory. */
  private static final Pattern NAMES =
      Pattern.compile("kvorum-(agent|backup|verify|undo|rehearse|segment)-[0-9]{15,20}(\\.tmp)?");

  private static final Duration UNLOCKED_AGE = Duration.ofDays(1);
  private static final int DELETE_ATTEMPTS = 5;

  private final Path directory;
  private final FileChannel lock;
  private final Consumer<String> warnings;
  private final Thread onSignal = new Thread(this::remove, "scratch-cleanup");

  private ScratchDirectory(Path directory, FileChannel lock, Consumer<String> warnings) {
    this.directory = directory;
    this.lock = lock;
    this.warnings = warnings;
  }

  /** Creates the directory of a command that {@link #NAMES} lists, and removes abandoned ones. */
  public static ScratchDirectory create(Path parent, String command, PrintStream err)
      throws IOException {
    if (!Files.isWritable(parent) || !CheckedFiles.isDirectory(parent)) {
      throw new IOException(
          "cannot keep temporary files in "
              + parent.toAbsolutePath()
              + ": it is not a writable directory; choose another with --scratch");
    }
    ScratchDirectory scratch = locked(parent, command, text -> err.println("warning: " + text));
    Runtime.getRuntime().addShutdownHook(scratch.onSignal);
    scratch.removeAbandoned(parent);
    return scratch;
  }

  /**
   * As {@link #create}, but a signal removes nothing, because an agent serves until it has drained.
   */
  public static ScratchDirectory forAgent(Path parent, Consumer<String> warnings)
      throws IOException {
    ScratchDirectory scratch = locked(parent, "agent", warnings);
    scratch.removeAbandoned(parent);
    return scratch;
  }

  /** Names a file in each directory of this process. In containers, the id alone repeats. */
  private static String processMarker() {
    ProcessHandle self = ProcessHandle.current();
    return "process-"
        + self.pid()
        + "-"
        + self.info().startInstant().orElseGet(Instant::now).toEpochMilli();
  }

  private static ScratchDirectory locked(Path parent, String command, Consumer<String> warnings)
      throws IOException {
    Path directory = Files.createTempDirectory(parent, "kvorum-" + command + "-");
    Files.createFile(directory.resolve(processMarker()));
    // The file gets its name only once it is locked, or another run could take it for abandoned.
    Path unlocked = directory.resolve(LOCK + ".new");
    FileChannel lock =
        FileChannel.open(unlocked, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    try {
      lock.lock();
      Files.move(unlocked, directory.resolve(LOCK));
    } catch (IOException unsupported) {
      // On a file system without locks, the directory is judged by its age.
      warnings.accept("cannot lock " + directory + ": " + unsupported.getMessage());
    }
    return new ScratchDirectory(directory, lock, warnings);
  }

  public Path directory() {
    return directory;
  }

  private void removeAbandoned(Path parent) {
    try (DirectoryStream<Path> others =
        Files.newDirectoryStream(
            parent, path -> NAMES.matcher(path.getFileName().toString()).matches())) {
      for (Path other : others) {
        try {
          if (!other.equals(directory) && isAbandoned(other)) {
            FileTrees.delete(other);
          }
        } catch (NoSuchFileException gone) {
          // Its own run, or another one, was removing it at the same time.
        }
      }
    } catch (IOException | DirectoryIteratorException failed) {
      warnings.accept("cannot remove old temporary files in " + parent + ": " + failed);
    }
  }

  private boolean isAbandoned(Path other) throws IOException {
    if (!Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(directory))
        || CheckedFiles.isSymbolicLink(other)) {
      return false;
    }
    // Closing a second channel to its own lock file would release this process's lock.
    if (CheckedFiles.exists(other.resolve(processMarker()))) {
      return false;
    }
    if (!CheckedFiles.exists(other.resolve(LOCK))) {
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
    for (int attempt = 1; !Files.notExists(directory); attempt++) {
      try {
        FileTrees.delete(directory);
      } catch (IOException failed) {
        if (attempt >= DELETE_ATTEMPTS) {
          warnings.accept("cannot remove the temporary directory " + directory + ": " + failed);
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
