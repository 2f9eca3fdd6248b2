package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/** Whether the disk has less free space than the reserve. Asks the system every 100 ms at most, or as often as a small reserve needs. Any thread. */
final class SpaceWatch {
  private static final long INTERVAL_NANOS_MAX = 100_000_000;

  /** At a gigabyte a second, a quarter of the reserve is written between two answers. */
  private static final int RESERVED_BYTES_PER_NANO = 4;

  private final Path directory;
  private final long reserveBytes;
  private final long intervalNanos;
  private final LongSupplier nanoTime;
  private final Runnable failed;
  private volatile long asked;
  private volatile long usableBytes;
  private volatile boolean allocationFailed;

  /** @param failed called if the system gives no answer, in which case the last one stays */
  SpaceWatch(Path directory, long reserveBytes, LongSupplier nanoTime, Runnable failed) {
    this.failed = failed;
    this.directory = directory;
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
    try {
      return CheckedFiles.usableBytes(directory);
    } catch (IOException unknown) {
      failed.run();
      return usableBytes;
    }
  }
}
