package io.kvorum.server.lease;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time by which leases expire. It stops while the process is paused, because no client can
 * renew a lease then. It never runs faster than real time, so no lease expires early. Thread-safe.
 */
final class LeaseClock {
  /** A longer gap between two ticks is a pause, and counts only this much. */
  static final long GAP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  static final long TICK_MILLIS = 200;

  private record Tick(long realNanos, long leaseNanos, long gapNanosMax) {
    long leaseNanosAt(long real) {
      return leaseNanos + Math.min(real - realNanos, gapNanosMax);
    }
  }

  private final LongSupplier nanoClock;
  private volatile Tick last;

  /** Starts at zero, so that the longest TTL can be added. It sees no pause before it ticks. */
  LeaseClock(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.last = new Tick(nanoClock.getAsLong(), 0, Long.MAX_VALUE);
  }

  /** Records that the process is running. One thread calls this every {@link #TICK_MILLIS}. */
  void tick() {
    long real = realNanos();
    last = new Tick(real, last.leaseNanosAt(real), GAP_NANOS_MAX);
  }

  /** Returns the nanoseconds for which the process has been running. */
  long now() {
    Tick tick = last;
    return tick.leaseNanosAt(realNanos());
  }

  /** Returns the monotonic time, which includes pauses. */
  long realNanos() {
    return nanoClock.getAsLong();
  }
}
