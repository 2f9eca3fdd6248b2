package io.kvorum.mvcc.segment;

import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Chooses the segments that a compaction rewrites, so that at most 1.3 times the live bytes remain
 * and the bytes copied stay in proportion to the bytes removed. Pure.
 *
 * <ol>
 *   <li>{@link #cheap} chooses the segments that a rewrite shrinks by 40%.
 *   <li>If dead bytes still exceed 28% of the live ones, {@link #overBudget} chooses the most
 *       wasteful segments until the others account for at most 18%. A dead put accounts for itself
 *       and for the tombstone that must stay with it, wherever that tombstone is stored.
 *   <li>A chosen segment without dead puts is left alone if its rewrite would gain less than 5%.
 *       That leaves at most another 6% of the live bytes.
 * </ol>
 */
final class ReclaimPolicy {
  private static final double CHEAP_DEAD_SHARE = 0.4;
  private static final double DEAD_PER_LIVE_MAX = 0.28;
  private static final double DEAD_PER_LIVE_TARGET = 0.18;
  private static final double GAIN_PER_COPIED_MIN = 0.05;

  /** Status reports no size below this, so a smaller store has no visible space to reclaim. */
  private static final long NEGLIGIBLE_BYTES = 4 << 10;

  private ReclaimPolicy() {}

  /**
   * How the bytes of one segment are used.
   *
   * @param bytes all of its records
   * @param deadBytes the dead puts and tombstones
   * @param neededBytes the dead tombstones that had to stay when they were last examined
   * @param blockedBytes an upper bound of the tombstones that must stay because of its dead puts
   */
  record Usage(long bytes, long deadBytes, long neededBytes, long blockedBytes) {
    long liveBytes() {
      return bytes - deadBytes;
    }

    long wastedBytes() {
      return deadBytes + blockedBytes;
    }

    boolean hasDeadPuts() {
      return blockedBytes > 0;
    }
  }

  /** Whether a store of this size holds more dead bytes than a compaction may leave. */
  static boolean exceedsBudget(long bytes, long deadBytes) {
    return bytes > NEGLIGIBLE_BYTES && deadBytes > (bytes - deadBytes) * DEAD_PER_LIVE_MAX;
  }

  /** Chooses every segment with a dead record, for a defragmentation. */
  static BitSet all(List<Usage> segments) {
    return IntStream.range(0, segments.size())
        .filter(i -> segments.get(i).deadBytes() > 0)
        .collect(BitSet::new, BitSet::set, BitSet::or);
  }

  static BitSet cheap(List<Usage> segments) {
    BitSet chosen = new BitSet();
    for (int i = 0; i < segments.size(); i++) {
      Usage usage = segments.get(i);
      chosen.set(i, usage.deadBytes() - usage.neededBytes() >= usage.bytes() * CHEAP_DEAD_SHARE);
    }
    return chosen;
  }

  static BitSet overBudget(List<Usage> segments) {
    BitSet chosen = new BitSet();
    long bytes = segments.stream().mapToLong(Usage::bytes).sum();
    long dead = segments.stream().mapToLong(Usage::deadBytes).sum();
    if (!exceedsBudget(bytes, dead)) {
      return chosen;
    }
    long wasted = segments.stream().mapToLong(Usage::wastedBytes).sum();
    Comparator<Integer> liveShare =
        Comparator.comparingDouble(
            i -> (double) segments.get(i).liveBytes() / segments.get(i).wastedBytes());
    for (int i : all(segments).stream().boxed().sorted(liveShare).toList()) {
      if (wasted <= (bytes - dead) * DEAD_PER_LIVE_TARGET) {
        break;
      }
      chosen.set(i);
      wasted -= segments.get(i).wastedBytes();
    }
    return chosen;
  }

  /** Whether a compaction rewrites a chosen segment, given what the rewrite would copy. */
  static boolean worthRewriting(Usage usage, long copiedBytes) {
    return usage.hasDeadPuts() || usage.bytes() - copiedBytes > copiedBytes * GAIN_PER_COPIED_MIN;
  }
}
