package io.kvorum.mvcc.segment.disk;

import io.kvorum.files.BackgroundRefresh;
import io.kvorum.files.CheckedFiles;
import io.kvorum.mvcc.VolumeBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Whether the disk has less free space than the reserve. An answer is used for 100 ms, or less with a small reserve, or longer with ample space. Only {@link #measure} can hang with the volume. Any thread. */
public final class SpaceWatch {
  private static final long INTERVAL_NANOS_MAX = 100_000_000;
  private static final Duration TIMEOUT = Duration.ofMillis(20);

  /** At a gigabyte a second, a quarter of the reserve is written between two answers. */
  private static final int RESERVED_BYTES_PER_NANO = 4;

  private final Path directory;
  private final long reserveBytes;
  private final BackgroundRefresh refresh;
  private final Runnable failed;
  private volatile long usableBytes;
  private volatile boolean allocationFailed;

  /** @param failed called if the system gives no answer, in which case the last one stays */
  public SpaceWatch(Path directory, long reserveBytes, LongSupplier nanoTime, Runnable failed) {
    this.failed = failed;
    this.directory = directory;
    this.reserveBytes = reserveBytes;
    long intervalNanos = reserveBytes == 0 ? INTERVAL_NANOS_MAX : Math.min(INTERVAL_NANOS_MAX, reserveBytes / RESERVED_BYTES_PER_NANO);
    this.usableBytes = ask();
    this.refresh = new BackgroundRefresh("store-space", this::measure, () -> VolumeBudget.measurementNanos(usableBytes, intervalNanos), TIMEOUT, nanoTime);
  }

  public boolean low() {
    return allocationFailed || !has(reserveBytes);
  }

  /** Whether this much is free. */
  public boolean has(long bytes) {
    return free() >= bytes;
  }

  /** The free bytes as of the last answer that is recent enough. */
  public long free() {
    refresh.request();
    return usableBytes;
  }

  public long reserveBytes() {
    return reserveBytes;
  }

  /** The free bytes, asked now. */
  public long measure() {
    long free = ask();
    usableBytes = free;
    return free;
  }

  /**
   * The last allocation of a segment file failed (or the next one succeeded again).
   *
   * @return whether that is news
   */
  public boolean allocationFailed(boolean failed) {
    boolean news = allocationFailed != failed;
    allocationFailed = failed;
    return news;
  }

  public boolean allocationFailed() {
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
