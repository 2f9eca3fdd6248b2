package io.kvorum.server.load;

/**
 * The buckets of a latency histogram: one below 33 microseconds, then two for each doubling, up to
 * about a minute. Members exchange these counts, so the bounds must not change.
 */
final class LatencyBuckets {
  static final int COUNT = 43;

  private static final int FIRST_BIT = 15;

  private LatencyBuckets() {}

  static int of(long nanos) {
    if (nanos < 1L << FIRST_BIT) {
      return 0;
    }
    int bit = 63 - Long.numberOfLeadingZeros(nanos);
    int half = (int) (nanos >> (bit - 1)) & 1;
    return Math.min(COUNT - 1, 1 + 2 * (bit - FIRST_BIT) + half);
  }

  private static long lowestNanos(int bucket) {
    return bucket == 0 ? 0 : (2L + (bucket - 1) % 2) << (FIRST_BIT - 1 + (bucket - 1) / 2);
  }

  /** Estimates a quantile between 0 and 1 from the buckets' weights. It is 0 if they are empty. */
  static long quantileNanos(double[] weights, double quantile) {
    double left = 0;
    for (double weight : weights) {
      left += weight * quantile;
    }
    for (int i = 0; i < COUNT; i++) {
      if (weights[i] > 0 && left <= weights[i]) {
        return lowestNanos(i) + (long) ((lowestNanos(i + 1) - lowestNanos(i)) * left / weights[i]);
      }
      left -= weights[i];
    }
    return 0;
  }
}
