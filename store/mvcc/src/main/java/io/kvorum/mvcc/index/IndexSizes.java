package io.kvorum.mvcc.index;

import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.RangeSize;
import java.util.Arrays;

/**
 * Adds up the sums of the nodes, so that only the two edges of a range are looked into, and the
 * nodes that have changed since the view was taken.
 */
final class IndexSizes implements KeySizes {
  private final IndexView view;

  IndexSizes(IndexView view) {
    this.view = view;
  }

  @Override
  public RangeSize of(byte[] from, byte[] to) {
    return IndexView.isEmptyRange(from, to) ? RangeSize.EMPTY : size(view.root(), from, to);
  }

  private RangeSize size(Node node, byte[] from, byte[] to) {
    RangeSize whole = from == null && to == null ? node.sizeAt(view.newest()) : null;
    if (whole != null) {
      return whole;
    }
    return switch (node) {
      case StoredLeaf stored -> sizeInLeaf(stored.read(), from, to);
      case Inner inner -> {
        int first = from == null ? 0 : inner.childFor(from);
        int last = to == null ? inner.size() - 1 : inner.childFor(to);
        RangeSize sum = RangeSize.EMPTY;
        for (int i = first; i <= last; i++) {
          sum = sum.plus(size(inner.child(i), i == first ? from : null, i == last ? to : null));
        }
        yield sum;
      }
    };
  }

  private RangeSize sizeInLeaf(Leaf leaf, byte[] from, byte[] to) {
    RevisionCursor at = new RevisionCursor();
    RangeSize sum = RangeSize.EMPTY;
    int end = to == null ? leaf.size() : leaf.lowerBound(to);
    for (int i = from == null ? 0 : leaf.lowerBound(from); i < end; i++) {
      leaf.revisions(i, at);
      if (at.atMost(view.newest())) {
        sum = sum.plus(sizeOfKey(at));
      }
    }
    return sum;
  }

  /** Returns the size of a key as of the revision at which the cursor stands, and uses it up. */
  private static RangeSize sizeOfKey(RevisionCursor at) {
    int keys = at.tombstone() ? 0 : 1;
    long live = at.tombstone() ? 0 : at.length();
    return new RangeSize(keys, live, at.totalLength() - live);
  }

  @Override
  public long heapBytes(byte[] from, byte[] to) {
    return IndexView.isEmptyRange(from, to) ? 0 : heapBytes(view.root(), from, to);
  }

  private static long heapBytes(Node node, byte[] from, byte[] to) {
    return switch (node) {
      case StoredLeaf stored when from == null && to == null -> stored.heapBytes();
      case StoredLeaf stored -> {
        Leaf leaf = stored.read();
        int first = from == null ? 0 : leaf.lowerBound(from);
        int end = to == null ? leaf.size() : leaf.lowerBound(to);
        long packed = stored.heapBytes() - leaf.spilledBytes(0, leaf.size());
        yield packed * (end - first) / Math.max(1, leaf.size()) + leaf.spilledBytes(first, end);
      }
      case Inner inner -> {
        int first = from == null ? 0 : inner.childFor(from);
        int last = to == null ? inner.size() - 1 : inner.childFor(to);
        long sum = 0;
        for (int i = first; i <= last; i++) {
          sum += i == first ? 0 : inner.separatorLength(i);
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

  private byte[] keyBefore(Node node, byte[] to) {
    byte[] key = null;
    switch (node) {
      case StoredLeaf stored -> {
        Leaf leaf = stored.read();
        RevisionCursor at = new RevisionCursor();
        int end = to == null ? leaf.size() : leaf.lowerBound(to);
        for (int i = end - 1; key == null && i >= 0; i--) {
          leaf.revisions(i, at);
          key = at.atMost(view.newest()) ? leaf.keyAt(i) : null;
        }
      }
      case Inner inner -> {
        int last = to == null ? inner.size() - 1 : inner.childFor(to);
        for (int i = last; key == null && i >= 0; i--) {
          key = keyBefore(inner.child(i), to);
        }
      }
    }
    return key;
  }

  @Override
  public Cursor keys(byte[] from, byte[] to) {
    Scan scan = view.scan(from, to);
    RevisionCursor at = new RevisionCursor();
    return new Cursor() {
      private RangeSize size;

      @Override
      public boolean next() {
        size = scan.next(view.newest(), at) ? sizeOfKey(at) : null;
        return size != null;
      }

      @Override
      public byte[] key() {
        return scan.key();
      }

      @Override
      public RangeSize size() {
        return size;
      }
    };
  }
}
