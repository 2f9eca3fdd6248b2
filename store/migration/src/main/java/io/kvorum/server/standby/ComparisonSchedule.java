package io.kvorum.server.standby;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Decides when a standby compares its data with the source: after each seed, on each new
 * connection, and then periodically. Thread-safe.
 */
final class ComparisonSchedule {
  private final Duration interval;
  private final LongSupplier nanoTime;
  private long seeds = -1;
  private long comparedAt;

  /** With an interval of zero, there are no periodic comparisons. */
  ComparisonSchedule(Duration interval, LongSupplier nanoTime) {
    this.interval = interval;
    this.nanoTime = nanoTime;
  }

  synchronized boolean isDue(long seedsNow) {
    return seedsNow != seeds
        || (interval.isPositive() && nanoTime.getAsLong() - comparedAt >= interval.toNanos());
  }

  synchronized void done(long seedsNow) {
    seeds = seedsNow;
    comparedAt = nanoTime.getAsLong();
  }
}
