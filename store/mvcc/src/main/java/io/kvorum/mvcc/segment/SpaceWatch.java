package io.kvorum.mvcc.segment;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/** Whether the disk has less free space than the reserve. Asks the system every 100 ms at most, or as often as a small reserve needs. Any thread. */
final class SpaceWatch {
  private static final long INTERVAL_NANOS_MAX = 100_000_000;

  /** At a gigabyte a second, a quarter of the reserve is written between two answers. */
  private static final int RESERVED_BYTES_PER_NANO = 4;

  private final File directory; // a FileStore cannot be had where the root is no mount point, as in a chroot
  private final long reserveBytes;
  private final long intervalNanos;
  private final LongSupplier nanoTime;
  private final Runnable deleted;
  private volatile long asked;
  private volatile long usableBytes;
  private volatile boolean allocationFailed;

  /** @param deleted called if the directory alone is gone, which would otherwise pass for a full disk */
  SpaceWatch(Path directory, long reserveBytes, LongSupplier nanoTime, Runnable deleted) {
    this.deleted = deleted;
    this.directory = directory.toFile();
    this.reserveBytes = reserveBytes;
    this.intervalNanos = reserveBytes == 0 ? INTERVAL_NANOS_MAX : Math.min(INTERVAL_NANOS_MAX, reserveBytes / RESERVED_BYTES_PER_NANO);
    this.nanoTime = nanoTime;
    this.usableBytes = ask();
    this.asked = nanoTime.getAsLong();
  }

  boolean low() {
    return allocationFailed || !has(reserveBytes);
  }

  /** Whether this much is free. */
  boolean has(long bytes) {
    return free() >= bytes;
  }

  /** The free bytes as of the last answer that is recent enough. */
  long free() {
    long now = nanoTime.getAsLong();
    if (now - asked >= intervalNanos) {
      asked = now;
      usableBytes = ask();
    }
    return usableBytes;
  }

  long reserveBytes() {
    return reserveBytes;
  }

  /** The free bytes, asked now. */
  long measure() {
    long free = ask();
    usableBytes = free;
    return free;
  }

  /**
   * The last allocation of a segment file failed (or the next one succeeded again).
   *
   * @return whether that is news
   */
  boolean allocationFailed(boolean failed) {
    boolean news = allocationFailed != failed;
    allocationFailed = failed;
    return news;
  }

  boolean allocationFailed() {
    return allocationFailed;
  }

  private long ask() {
    long free = directory.getUsableSpace();
    if (free == 0 && Files.notExists(directory.toPath()) && directory.getAbsoluteFile().getParentFile().isDirectory()) {
      deleted.run();
    }
    return free;
  }
}
