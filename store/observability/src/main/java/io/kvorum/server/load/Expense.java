package io.kvorum.server.load;

import java.util.concurrent.TimeUnit;

/**
 * Work that a window of requests in progress does not limit. Each kind has the time that it counts
 * as, and its longest delay. A client has a separate share of the time for each kind, so that one
 * bug does not slow its other work.
 */
enum Expense {
  REFUSAL(1_000, 3),
  /** A call that its client cancels before a response could reach it. */
  CANCELLATION(100, 1),
  /** Logins count for the claimed user at its address. */
  LOGIN(5_000, 1),
  FAILED_LOGIN(5_000, 4),
  GRANT(400, 1),
  /**
   * A put with a lease that has many keys. It counts extra, because all writes wait for its end.
   */
  LEASED_KEY(200, 1),
  WATCH_STREAM(400, 1),
  WATCH_REQUEST(50, 1),
  KEEP_ALIVE_STREAM(400, 1);

  final long nanos;
  final long delayNanosMax;

  Expense(long micros, long delaySecondsMax) {
    this.nanos = TimeUnit.MICROSECONDS.toNanos(micros);
    this.delayNanosMax = TimeUnit.SECONDS.toNanos(delaySecondsMax);
  }
}
