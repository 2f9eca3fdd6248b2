package io.kvorum.client.registration;

import io.kvorum.client.Backoff;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Decides when a {@link Lifecycle} may make its next call. The pause doubles from 100 ms to a sixth
 * of the TTL, but to at most 5 s. Times are nanoseconds.
 */
final class Retries {
  static final int PAUSES_PER_TTL = 6;
  private static final long PAUSE_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(Backoff.FIRST_MILLIS);
  private static final long PAUSE_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(Backoff.LAST_MILLIS);

  private final Schedule schedule;
  private final RandomGenerator random;
  private final long ttlNanos;
  private long retryAt;
  private int failures;
  private int repairs;
  private long repairedAt;

  Retries(Schedule schedule, RandomGenerator random, long ttlNanos) {
    this.schedule = schedule;
    this.random = random;
    this.ttlNanos = ttlNanos;
    this.retryAt = schedule.now();
    this.repairedAt = retryAt - ttlNanos;
  }

  boolean isDue() {
    return schedule.isDue(retryAt);
  }

  void endPause() {
    retryAt = schedule.now();
  }

  void forgetFailures() {
    failures = 0;
  }

  /** Begins a pause, and returns the number of failures in a row. */
  int failed() {
    retryAt = schedule.now() + pause(++failures);
    return failures;
  }

  /** Begins a pause only if new leases keep expiring before they can be used. */
  void leaseNotFound() {
    retryAt = schedule.now() + (failures++ == 0 ? 0 : pause(failures));
  }

  /**
   * Slows down a contest with a program that keeps deleting or editing the entry, and returns the
   * number of repairs in a row.
   */
  int repaired() {
    repairs = schedule.now() - repairedAt < ttlNanos ? repairs + 1 : 1;
    repairedAt = schedule.now();
    if (repairs > 1) {
      retryAt = repairedAt + pause(repairs - 1);
    }
    return repairs;
  }

  long pause(int attempts) {
    long longest = Math.max(PAUSE_MIN_NANOS, Math.min(PAUSE_MAX_NANOS, ttlNanos / PAUSES_PER_TTL));
    return Backoff.pause(random, PAUSE_MIN_NANOS, longest, attempts);
  }
}
