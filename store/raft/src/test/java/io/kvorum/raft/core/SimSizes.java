package io.kvorum.raft.core;

import java.util.SplittableRandom;

/** Draws the sizes of requests: most are tiny, and the others lie on either side of a threshold. */
final class SimSizes {
  private static final int ENTRY_OVERHEAD = 32;
  private static final int LEAST = Long.BYTES;

  /** The limits of the entries that are scanned at once, and that are kept in memory. */
  private static final int[] HUGE = {1 << 20, 16 << 20};

  private final SplittableRandom random;
  private final double share;
  private int hugeLeft;

  SimSizes(long seed, boolean allowsHuge) {
    this.random = new SplittableRandom(~seed);
    this.share = new double[] {0, 0.05, 0.5}[random.nextInt(3)];
    this.hugeLeft = allowsHuge && random.nextInt(8) == 0 ? 2 : 0;
  }

  /** A message of several entries can be a large probe only if this is above that threshold. */
  int maxMessageBytes() {
    return 64 + random.nextInt(random.nextBoolean() ? 300 : 3 * Progress.SMALL_PROBE_BYTES);
  }

  int next(RaftConfig config) {
    if (hugeLeft > 0 && random.nextInt(300) == 0) {
      hugeLeft--;
      return around(HUGE[random.nextInt(HUGE.length)]);
    }
    if (random.nextDouble() >= share) {
      return LEAST;
    }
    return around(
        switch (random.nextInt(8)) {
          case 0 -> config.maxMessageBytes();
          case 1 -> config.maxCommittedBytes();
          case 2 -> config.maxInflightBytes();
          case 3 -> config.maxUncommittedBytes();
          default -> Progress.SMALL_PROBE_BYTES;
        });
  }

  private int around(long threshold) {
    return (int) threshold - ENTRY_OVERHEAD + random.nextInt(-1, 2);
  }
}
