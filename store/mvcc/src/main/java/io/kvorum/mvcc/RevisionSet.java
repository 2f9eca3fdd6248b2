package io.kvorum.mvcc;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;

/**
 * A superset of the main revisions that were added, in about 512 KiB. Revisions that a restore has
 * skipped take no space. It is exact until it is full, and one bit then stands for several
 * neighbouring revisions. Not thread-safe.
 */
public final class RevisionSet {
  private static final int PAGE_BITS = 1 << 16;
  private static final int PAGES_MAX = 64;

  /** Each key is the number of its page's first bit. */
  private TreeMap<Long, BitSet> pages = new TreeMap<>();

  private int shift;

  public void add(long main) {
    set(main >>> shift);
    while (pages.size() > PAGES_MAX) {
      Map<Long, BitSet> finer = pages;
      pages = new TreeMap<>();
      shift++;
      finer.forEach((first, page) -> page.stream().forEach(bit -> set((first + bit) >>> 1)));
    }
  }

  private void set(long bit) {
    int offset = (int) (bit % PAGE_BITS);
    pages.computeIfAbsent(bit - offset, _ -> new BitSet(PAGE_BITS)).set(offset);
  }

  /** Returns the first revision at or above {@code from} in the set, or {@link Long#MAX_VALUE}. */
  public long next(long from) {
    long bit = from >>> shift;
    for (var page : pages.tailMap(bit - bit % PAGE_BITS).entrySet()) {
      int found = page.getValue().nextSetBit((int) Math.max(0, bit - page.getKey()));
      if (found >= 0) {
        return Math.max(from, (page.getKey() + found) << shift);
      }
    }
    return Long.MAX_VALUE;
  }
}
