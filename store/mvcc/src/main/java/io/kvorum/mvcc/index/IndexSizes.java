package io.kvorum.mvcc.index;

import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.RangeSize;
import java.util.Arrays;

/** Adds up the sums of the nodes, so that only the two edges of a range are looked into. */
final class IndexSizes implements KeySizes {
  private final IndexView view;

  IndexSizes(IndexView view) {
    this.view = view;
  }

  @Override
  public RangeSize of(byte[] from, byte[] to) {
    Sum sum = new Sum();
    if (!IndexView.isEmptyRange(from, to)) {
      sum.add(view.root(), from, to);
    }
    return sum.size();
  }

  @Override
  public long heapBytes(byte[] from, byte[] to) {
    return IndexView.isEmptyRange(from, to) ? 0 : heapBytes(view.root(), from, to);
  }

  static long heapBytes(Node node, byte[] from, byte[] to) {
    return switch (node) {
      case Leaf leaf -> {
        int first = from == null ? 0 : leaf.lowerBound(from);
        int end = to == null ? leaf.size() : leaf.lowerBound(to);
        long packed =
            end - first == leaf.size()
                ? leaf.heapBytes()
                : leaf.heapBytes() * (end - first) / leaf.size();
        yield packed + leaf.spilledBytes(first, end);
      }
      case Inner inner -> {
        int first = from == null ? 0 : inner.childFor(from);
        int last = to == null ? inner.size() - 1 : inner.childFor(to);
        long sum = 0;
        for (int i = first; i <= last; i++) {
          sum += heapBytes(inner.child(i), i == first ? from : null, i == last ? to : null);
        }
        yield sum;
      }
    };
  }

  @Override
  public byte[] lastKey(byte[] from, byte[] to) {
    byte[] key = keyBefore(view.root(), to);
    return key == null || (from != null && Arrays.compareUnsigned(key, from) < 0) ? null : key;
  }

  private static byte[] keyBefore(Node node, byte[] to) {
    return switch (node) {
      case Leaf leaf -> {
        int end = to == null ? leaf.size() : leaf.lowerBound(to);
        yield end == 0 ? null : leaf.keyAt(end - 1);
      }
      case Inner inner -> {
        int slot = to == null ? inner.size() - 1 : inner.childFor(to);
        byte[] key = keyBefore(inner.child(slot), to);
        yield key == null && slot > 0 ? keyBefore(inner.child(slot - 1), null) : key;
      }
    };
  }

  @Override
  public Cursor keys(byte[] from, byte[] to) {
    Scan scan = view.scan(from, to);
    RevisionCursor revisions = new RevisionCursor();
    return new Cursor() {
      @Override
      public boolean next() {
        return scan.next();
      }

      @Override
      public byte[] key() {
        return scan.key();
      }

      @Override
      public RangeSize size() {
        scan.revisions(revisions);
        revisions.next();
        int keys = revisions.tombstone() ? 0 : 1;
        long live = revisions.tombstone() ? 0 : revisions.length();
        return new RangeSize(keys, live, revisions.totalLength() - live);
      }
    };
  }

  private static final class Sum {
    private final RevisionCursor cursor = new RevisionCursor();
    private long keys;
    private long liveBytes;
    private long storedBytes;

    void add(Node node, byte[] from, byte[] to) {
      switch (node) {
        case Leaf leaf -> addKeys(leaf, from, to);
        case Inner inner -> addChildren(inner, from, to);
      }
    }

    private void addChildren(Inner inner, byte[] from, byte[] to) {
      int first = from == null ? 0 : inner.childFor(from);
      int last = to == null ? inner.size() - 1 : inner.childFor(to);
      for (int i = first; i <= last; i++) {
        byte[] childFrom = i == first ? from : null;
        byte[] childTo = i == last ? to : null;
        Node child = inner.child(i);
        if (childFrom == null && childTo == null) {
          keys += inner.liveOf(i);
          liveBytes += child.liveBytes();
          storedBytes += child.storedBytes();
        } else {
          add(child, childFrom, childTo);
        }
      }
    }

    private void addKeys(Leaf leaf, byte[] from, byte[] to) {
      int first = from == null ? 0 : leaf.lowerBound(from);
      int end = to == null ? leaf.size() : leaf.lowerBound(to);
      if (end - first <= leaf.size() / 2) {
        addKeys(leaf, first, end, 1);
        return;
      }
      // Fewer keys lie outside the range than inside.
      keys += leaf.live();
      liveBytes += leaf.liveBytes();
      storedBytes += leaf.storedBytes();
      addKeys(leaf, 0, first, -1);
      addKeys(leaf, end, leaf.size(), -1);
    }

    private void addKeys(Leaf leaf, int first, int end, long sign) {
      for (int i = first; i < end; i++) {
        leaf.revisions(i, cursor);
        cursor.next();
        if (!cursor.tombstone()) {
          keys += sign;
          liveBytes += sign * cursor.length();
        }
        storedBytes += sign * cursor.totalLength();
      }
    }

    RangeSize size() {
      return new RangeSize(keys, liveBytes, storedBytes - liveBytes);
    }
  }
}
