package io.kvorum.client;

import java.util.random.RandomGenerator;

/** Exponential backoff: each pause is twice the previous one, up to a maximum, with 20% jitter. */
public final class Backoff {
  /** The default first pause. */
  public static final long FIRST_MILLIS = 100;

  /** The default maximum pause. */
  public static final long LAST_MILLIS = 5_000;

  private static final double SPREAD = 0.2;

  private final RandomGenerator random;
  private final long firstMillis;
  private final long lastMillis;
  private long failures;

  /** Creates a backoff from {@value #FIRST_MILLIS} ms to {@value #LAST_MILLIS} ms. */
  public Backoff(RandomGenerator random) {
    this(random, FIRST_MILLIS, LAST_MILLIS);
  }

  /**
   * Creates a backoff with the given bounds.
   *
   * @param random the source of jitter, which spreads out clients that failed together
   * @param lastMillis the maximum pause; at least {@code firstMillis}
   */
  public Backoff(RandomGenerator random, long firstMillis, long lastMillis) {
    this.random = random;
    this.firstMillis = firstMillis;
    this.lastMillis = lastMillis;
  }

  /** Counts a failure and returns the milliseconds to wait. */
  public long nextMillis() {
    return pause(random, firstMillis, lastMillis, ++failures);
  }

  /**
   * Returns the pause, in the unit of the bounds, for callers that count failures themselves.
   *
   * @param failures the number of consecutive failures; at least 1
   */
  public static long pause(RandomGenerator random, long first, long last, long failures) {
    double doubled = Math.min(last, first * Math.pow(2, failures - 1));
    return Math.round(doubled * (1 + SPREAD * (2 * random.nextDouble() - 1)));
  }

  /** Returns to the first pause. Call this after a success. */
  public void reset() {
    failures = 0;
  }
}
