package io.kvorum.raft.log;

import io.kvorum.files.FailPoint;
import io.kvorum.files.FileErrors;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the next segment file ready, allocated or recycled, and disposes of old ones; all on one background thread. That a file cannot be
 * made ready is noticed here, while the
 * current one still has room: {@link #spaceLow} says so until it succeeds.
 */
final class SpareFiles implements Closeable {
  /** Begins the name of each file that is not a segment yet, or no longer. */
  static final String PREFIX = "spare-";

  private static final Logger LOG = System.getLogger(SpareFiles.class.getName());
  private static final int CHUNK_BYTES = 1 << 20;

  private static final long RETRY_MILLIS = 1000;

  /**
   * A file that reads as zeros, or as records of an earlier use.
   *
   * @param writtenBytes its blocks are only allocated from here on
   */
  record Spare(Path path, DiskFile file, int bytes, int writtenBytes) {}

  private final Path directory;
  private final Disk disk;
  private final FailPoint failPoint;
  private final int recycledBytes;
  private final ScheduledThreadPoolExecutor worker;
  private final AtomicLong names = new AtomicLong();

  /** Worker only. */
  private final ArrayDeque<Path> retiring = new ArrayDeque<>();

  /** Worker only. Those retiring files that must not be recycled. */
  private final Set<Path> discarded = new HashSet<>();

  /** Worker only. A retired file that waits to become the spare after the present one, which saves writing a whole file of zeros. Null for none. */
  private Spare surplus;

  /** Whether a second file may be kept. */
  private volatile boolean keepsSurplus;

  private boolean preparing;
  private boolean closed;
  private Spare ready;
  private volatile boolean spaceLow;
  private volatile boolean diskFull;

  SpareFiles(Path directory, LogOptions options) {
    this.directory = directory;
    this.disk = options.disk();
    this.failPoint = options.failPoint();
    this.recycledBytes = options.segmentBytes();
    this.worker = disk.newWorker();
    worker.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  boolean spaceLow() {
    return spaceLow;
  }

  /** Whether {@link #spaceLow} is due to a full disk, so that deleting files helps. */
  boolean diskFull() {
    return spaceLow && diskFull;
  }

  /** The size of the prepared file, or 0. */
  synchronized int readyBytes() {
    return ready == null ? 0 : ready.bytes;
  }

  /** Completes after the attempt to dispose of the files that were retired so far. */
  CompletableFuture<Void> disposed() {
    return CompletableFuture.runAsync(() -> {}, worker);
  }

  /** Begins to prepare a file unless one is ready or under way. Does not wait. */
  synchronized void request(int bytes) {
    if (ready == null && !preparing && !closed) {
      preparing = true;
      worker.execute(() -> prepare(bytes));
    }
  }

  /**
   * Hands out the prepared file if it is large enough; waits for one that is under way. Without one, makes a file of {@code wanted} bytes, or of
   * {@code needed} if the disk has no room for
   * that.
   */
  Spare take(int wanted, int needed) throws IOException {
    Spare spare = awaitReady();
    // The file is gone if the directory was emptied under the running member.
    if (spare != null && spare.bytes >= needed && disk.list(directory).contains(spare.path.getFileName().toString())) {
      return spare;
    }
    if (spare != null) {
      spare.file.close();
      disk.delete(spare.path);
    }
    try {
      return create(Math.max(wanted, needed));
    } catch (IOException e) {
      if (needed >= wanted) {
        throw e;
      }
      return create(needed);
    }
  }

  private synchronized Spare awaitReady() throws IOException {
    boolean interrupted = false;
    while (preparing && !spaceLow && !closed) {
      try {
        wait(RETRY_MILLIS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    Spare spare = ready;
    ready = null;
    return spare;
  }

  /**
   * Disposes of files, oldest first, so that a crash never leaves a gap: one is kept for its next use if there is none, the others are deleted. A
   * file that cannot be deleted holds up the later
   * ones; it is tried again.
   */
  void retire(List<Path> files) {
    worker.execute(
        () -> {
          retiring.addAll(files);
          disposeOfRetired();
        });
  }

  /** As {@link #retire}, for files that may be damaged or missing. They are set aside, and their blocks are not used again. */
  void discard(List<Path> files) {
    worker.execute(() -> discarded.addAll(files));
    retire(files);
  }

  /** Sets whether the volume affords a second spare file, and deletes that file if it does not. */
  synchronized void keepSurplus(boolean keeps) {
    boolean kept = keepsSurplus;
    keepsSurplus = keeps;
    if (kept && !keeps && !closed) {
      worker.execute(this::deleteSurplus);
    }
  }

  private void deleteSurplus() {
    Spare spare = surplus;
    surplus = null;
    if (spare != null) {
      try {
        spare.file.close();
        disk.delete(spare.path);
      } catch (IOException e) {
        LOG.log(Level.WARNING, "cannot delete the spare WAL file " + spare.path + "; the next start deletes it", e);
      }
    }
  }

  private void disposeOfRetired() {
    try {
      while (!retiring.isEmpty()) {
        failPoint.reached("raft.log.before-delete");
        if (discarded.contains(retiring.peek())) {
          disk.setAside(retiring.peek());
        } else if (!recycle(retiring.peek())) {
          disk.delete(retiring.peek());
        }
        disk.syncDirectory(directory);
        discarded.remove(retiring.remove());
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot delete the old log file " + retiring.peek(), e);
      retryLater(this::disposeOfRetired);
    }
  }

  private synchronized void retryLater(Runnable task) {
    if (!closed) {
      worker.schedule(task, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private boolean recycle(Path file) throws IOException {
    boolean isNext;
    synchronized (this) {
      if (closed) {
        return false;
      }
      isNext = ready == null && !preparing;
      preparing |= isNext;
    }
    if (!isNext) {
      if (surplus != null || !keepsSurplus) {
        return false;
      }
      surplus = reopen(file);
      return surplus != null;
    }
    Spare spare = null;
    try {
      spare = reopen(file);
    } finally {
      finished(spare);
    }
    return spare != null;
  }

  /** Renames a retired file for its next use; null if it is not of the full size. */
  private Spare reopen(Path file) throws IOException {
    DiskFile opened;
    try {
      opened = disk.open(file, true);
    } catch (NoSuchFileException missing) {
      return null;
    }
    if (opened.size() != recycledBytes) {
      opened.close();
      return null;
    }
    Path path = newPath();
    disk.rename(file, path);
    return new Spare(path, opened, recycledBytes, recycledBytes);
  }

  private void prepare(int bytes) {
    try {
      Spare recycled = surplus;
      surplus = null;
      finished(recycled != null ? recycled : create(bytes));
      spaceLow = false;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (!spaceLow) {
        LOG.log(Level.WARNING, "cannot allocate the next log file of " + bytes + " bytes, space is low", e);
      }
      diskFull = FileErrors.isDiskFull(e);
      spaceLow = true;
      synchronized (this) {
        notifyAll();
      }
      retryLater(() -> prepare(bytes));
    }
  }

  private synchronized void finished(Spare spare) {
    preparing = false;
    ready = spare;
    notifyAll();
  }

  private Path newPath() {
    return directory.resolve(PREFIX + names.incrementAndGet());
  }

  private Spare create(int bytes) throws IOException {
    Path path = newPath();
    disk.createDirectory(directory);
    DiskFile file = disk.create(path);
    try {
      if (disk.allocate(path, bytes)) {
        // This gives the file its size, which the next start takes as its capacity.
        file.write(ByteBuffer.allocate(1), bytes - 1);
        file.force();
        return new Spare(path, file, bytes, 0);
      }
      ZeroFill zeros = new ZeroFill();
      // In pieces, so that a commit that comes in between does not wait for the whole file.
      for (int at = 0; at < bytes; at += CHUNK_BYTES) {
        zeros.write(file, at, Math.min(at + CHUNK_BYTES, bytes));
        file.force();
      }
      return new Spare(path, file, bytes, bytes);
    } catch (IOException e) {
      file.close();
      disk.delete(path);
      throw e;
    }
  }

  /** Ends what is under way. */
  @Override
  public void close() throws IOException {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    if (!worker.isShutdown()) {
      worker.execute(this::deleteSurplus);
    }
    worker.shutdown();
    try {
      worker.awaitTermination(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (this) {
      if (ready != null) {
        ready.file.close();
        ready = null;
      }
    }
  }
}
