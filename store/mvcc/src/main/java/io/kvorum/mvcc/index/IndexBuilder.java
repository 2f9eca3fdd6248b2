package io.kvorum.mvcc.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Builds an index from the bottom up, from keys in order, leaving out what a compaction makes dead. */
public final class IndexBuilder {
  /** Some room, so that the first insert into each leaf does not split it. */
  private static final int FILL_KEYS = Leaf.MAX_KEYS - 8;

  private static final int FILL_BYTES = Leaf.MAX_BYTES * 7 / 8;

  /** Room is not worth repeating a longer prefix in further leaves. */
  private static final int FILL_PREFIX_BYTES = 128;

  /** Keys that share more than this beyond what they share with the next key are a group. Room is not worth tearing one apart. */
  private static final int GROUP_PREFIX_BYTES = 8;

  /** What one more leaf is taken to cost. It is above the leaf's own heap, because fewer leaves are also faster to scan and to collect. */
  private static final int LEAF_COST_BYTES = 512;

  private final long floor;
  private final DropSink sink;
  private final KeyIndex index = new KeyIndex();
  private final LeafBuilder leafBuilder = new LeafBuilder();
  private List<Node> nodes = new ArrayList<>();
  private List<byte[]> separators = new ArrayList<>(List.of(Bytes.EMPTY));
  private byte[] key;
  private History revisions;
  private long main;
  private int sub;
  private boolean tombstone;
  private int recordBytes;
  private long liveKeyBytes;
  private int longestKeyBytes;

  /**
   * @param floor the compacted revision, -1 for none
   * @param sink hears what is left out
   */
  public IndexBuilder(long floor, DropSink sink) {
    this.floor = floor;
    this.sink = sink;
  }

  /**
   * Adds a revision: keys ascending, revisions of a key ascending. The array is kept.
   *
   * @return whether this is a revision of the same key as the one before
   * @throws IllegalArgumentException out of order
   */
  public boolean add(byte[] nextKey, long nextMain, int nextSub, boolean nextTombstone, int nextRecordBytes) {
    int order = key == null ? -1 : key == nextKey ? 0 : Arrays.compareUnsigned(key, nextKey);
    if (order > 0 || order == 0 && (nextMain < main || nextMain == main && nextSub <= sub)) {
      throw new IllegalArgumentException("key or revision out of order at revision " + nextMain + "." + nextSub);
    }
    if (order == 0 && nextMain <= floor) {
      // The disk may hold more compacted revisions of a key than the heap can.
      sink.dropped(main, sub);
    } else if (order == 0) {
      if (revisions == null) {
        revisions = History.empty().append(main, sub, tombstone, recordBytes);
      }
      revisions = revisions.append(nextMain, nextSub, nextTombstone, nextRecordBytes);
    } else {
      flush();
      key = nextKey;
    }
    main = nextMain;
    sub = nextSub;
    tombstone = nextTombstone;
    recordBytes = nextRecordBytes;
    return order == 0;
  }

  /** The index of all that was added. The builder is used up. */
  public KeyIndex build() {
    flush();
    while (leafBuilder.size() > 0) {
      closeLeaf();
    }
    if (nodes.isEmpty()) {
      return index;
    }
    int height = 0;
    while (nodes.size() > 1) {
      List<Node> above = new ArrayList<>(nodes.size() / Inner.FANOUT + 1);
      List<byte[]> aboveSeparators = new ArrayList<>(nodes.size() / Inner.FANOUT + 1);
      for (int from = 0; from < nodes.size(); from += Inner.FANOUT) {
        int to = Math.min(nodes.size(), from + Inner.FANOUT);
        above.add(Inner.of(nodes.subList(from, to), separators.subList(from, to)));
        aboveSeparators.add(separators.get(from));
      }
      nodes = above;
      separators = aboveSeparators;
      height++;
    }
    index.adopt(nodes.getFirst(), height, liveKeyBytes, longestKeyBytes);
    return index;
  }

  private void flush() {
    if (key == null) {
      return;
    }
    if (!tombstone) {
      liveKeyBytes += key.length;
      longestKeyBytes = Math.max(longestKeyBytes, key.length);
    }
    if (revisions == null) {
      if (tombstone && main < floor) {
        sink.dropped(main, sub);
      } else {
        byte[] list = RevisionList.single(main, sub, tombstone, recordBytes);
        leafBuilder.add(key, list, 0, list.length, null);
      }
    } else {
      History kept = revisions.compact(floor, sink);
      revisions = null;
      if (kept.size() > 0) {
        leafBuilder.add(key, kept);
      }
    }
    if (leafBuilder.size() > Leaf.MAX_KEYS) {
      closeLeaf();
    }
  }

  private void closeLeaf() {
    int count = cheapestLeaf();
    int separatorBytes = count < leafBuilder.size() ? leafBuilder.common(count) + 1 : 0;
    nodes.add(index.store(leafBuilder.build(count)));
    if (separatorBytes > 0) {
      separators.add(Arrays.copyOf(leafBuilder.firstKey(), separatorBytes));
    }
  }

  /**
   * Returns how many of the waiting keys make the leaf that repeats the fewest bytes for each key. Filling every leaf would cut through groups of keys with a
   * common prefix, and could take several times the heap of a running index that has kept those groups together.
   */
  private int cheapestLeaf() {
    int best = 1;
    long bestCost = Integer.MAX_VALUE;
    int prefixBytes = leafBuilder.keyBytes(0);
    long keyBytes = 0;
    long commonBytes = 0;
    for (int count = 1; count <= leafBuilder.size(); count++) {
      int last = count - 1;
      prefixBytes = last == 0 ? prefixBytes : Math.min(prefixBytes, leafBuilder.common(last));
      keyBytes += leafBuilder.keyBytes(last);
      commonBytes += leafBuilder.common(last);
      int listBytes = leafBuilder.listBytes(count);
      long entryBytes = keyBytes + (long) count * (Leaf.entryBytes(0, 0) - prefixBytes) + listBytes;
      if (Leaf.isOversized(count, prefixBytes, entryBytes, listBytes)) {
        break;
      }
      long repeatedInside = commonBytes - (long) last * prefixBytes;
      // Both the next leaf and its separator repeat what the keys at the cut have in common.
      int commonAtCut = count < leafBuilder.size() ? leafBuilder.common(count) : 0;
      boolean roomIsCheap = prefixBytes <= FILL_PREFIX_BYTES && prefixBytes - commonAtCut <= GROUP_PREFIX_BYTES;
      boolean lacksRoom = roomIsCheap && (count > FILL_KEYS || entryBytes > FILL_BYTES);
      long cost = repeatedInside + 2L * commonAtCut + (lacksRoom ? 2 : 1) * LEAF_COST_BYTES;
      if (cost * best <= bestCost * count) {
        best = count;
        bestCost = cost;
      }
    }
    return best;
  }
}
