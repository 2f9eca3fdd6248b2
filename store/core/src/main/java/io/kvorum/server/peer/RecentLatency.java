package io.kvorum.server.peer;

import java.util.Arrays;

/**
 * The last 60 durations of an operation, about one per second. They do not expire, so an idle disk
 * keeps its figures. Thread-safe.
 */
public final class RecentLatency {
  private static final long SPACING_NANOS_MIN = 700_000_000;
  private static final long CURRENT_NANOS = 30_000_000_000L;
  private static final int RUN = 8;
  private static final int BLOCK = 20;

  private final long[] newestFirst = new long[3 * BLOCK];
  private long sampledNanos;
  private long shortestNanos = Long.MAX_VALUE;

  /** Takes the duration of an operation that has just ended. */
  public synchronized void record(long nanos, long nowNanos) {
    if (newestFirst[0] == 0 || nowNanos - sampledNanos >= SPACING_NANOS_MIN) {
      System.arraycopy(newestFirst, 0, newestFirst, 1, newestFirst.length - 1);
      newestFirst[0] = Math.max(1, nanos);
      sampledNanos = nowNanos;
      shortestNanos = Math.min(shortestNanos, nanos);
    }
  }

  /** Returns what all of the last 8 took at least, or a fifth of each 20, as with packet loss. */
  synchronized long sustainedNanos() {
    long frequent = Long.MAX_VALUE;
    for (int from = 0; from < newestFirst.length; from += BLOCK) {
      frequent = Math.min(frequent, sorted(from, BLOCK)[BLOCK - BLOCK / 5]);
    }
    return Math.max(sorted(0, RUN)[0], frequent);
  }

  /** Returns the sustained duration, or 0 if the last 30 seconds have no sample. */
  synchronized long currentNanos(long nowNanos) {
    return nowNanos - sampledNanos < CURRENT_NANOS ? sustainedNanos() : 0;
  }

  synchronized long shortestNanos() {
    return shortestNanos;
  }

  /** Returns an estimate that already rises when slowness begins, or 0 without a sample. */
  synchronized long expectedNanos() {
    double mean = Arrays.stream(newestFirst).limit(RUN).filter(n -> n > 0).average().orElse(0);
    long percentile90 = sorted(0, newestFirst.length)[newestFirst.length * 90 / 100];
    return Math.max((long) mean, percentile90);
  }

  private long[] sorted(int from, int count) {
    long[] part = Arrays.copyOfRange(newestFirst, from, from + count);
    Arrays.sort(part);
    return part;
  }
}
