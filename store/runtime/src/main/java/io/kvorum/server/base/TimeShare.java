package io.kvorum.server.base;

import java.util.concurrent.TimeUnit;

/**
 * Keeps a client within a share of the time: after work, the client rests in proportion. A client
 * that was idle has saved up for a burst. Not thread-safe.
 */
public final class TimeShare {
  /** At a share of 10 %, this is 100 ms of work. */
  private static final long SAVED_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** One very large request must not lock its client out for long. */
  private static final long REST_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final long restNanosMax;
  private long readyAt;

  public TimeShare(long now) {
    this(now, REST_NANOS_MAX);
  }

  public TimeShare(long now, long restNanosMax) {
    this.restNanosMax = restNanosMax;
    readyAt = now - SAVED_NANOS_MAX;
  }

  /** Counts work that has just ended. */
  public void charge(long now, long workNanos, int percent) {
    long debt = Math.max(readyAt - now + workNanos, -SAVED_NANOS_MAX) - workNanos;
    readyAt = now + Math.min(debt + workNanos * 100 / percent, restNanosMax);
  }

  /** How long the client must still rest. The less it has worked, the more negative this is. */
  public long restNanos(long now) {
    return Math.max(readyAt - now, -SAVED_NANOS_MAX);
  }

  /** Whether this is the same as a new share. */
  public boolean isUnused(long now) {
    return restNanos(now) == -SAVED_NANOS_MAX;
  }
}
