package io.kvorum.mvcc.index;

import io.kvorum.mvcc.KeySizes;
import java.util.Arrays;

/**
 * One state of the index. Ranges are {@code [from, to)} with null for an open end; revisions are main revisions, and one at or above the newest means the
 * present.
 *
 * <p>The view shares its nodes with the writer, which adds later revisions to them. Every read therefore stops at the newest revision of this state.
 */
public final class IndexView {
  private final Node root;
  private final int height;
  private final long live;
  private final long newest;

  IndexView(Node root, int height) {
    this.root = root;
    this.height = height;
    this.live = root.live();
    this.newest = root.newest();
  }

  /** Keys whose newest revision is a put. */
  public long live() {
    return live;
  }

  /**
   * Finds the newest revision of a key at or below a main revision.
   *
   * @param at stands at it when found
   * @return whether there is one (it may be a tombstone)
   */
  public boolean find(byte[] key, long revision, RevisionCursor at) {
    Node node = root;
    while (node instanceof Inner inner) {
      node = inner.child(inner.childFor(key));
    }
    Leaf leaf = ((StoredLeaf) node).read();
    int position = leaf.find(key);
    if (position < 0) {
      return false;
    }
    leaf.revisions(position, at);
    return at.atMost(Math.min(revision, newest));
  }

  /** Number of keys in a range that are live at a revision. */
  public long count(byte[] from, byte[] to, long revision) {
    return new Counter(Math.min(revision, newest)).count(this, from, to);
  }

  /** Returns the number of keys that a scan of a range visits. It looks only into the two edges of the range. */
  public long indexedKeys(byte[] from, byte[] to) {
    return isEmptyRange(from, to) ? 0 : indexedKeys(root, from, to);
  }

  private static long indexedKeys(Node node, byte[] from, byte[] to) {
    if (from == null && to == null) {
      return node.keys();
    }
    return switch (node) {
      case StoredLeaf stored -> {
        Leaf leaf = stored.read();
        yield (to == null ? leaf.size() : leaf.lowerBound(to)) - (from == null ? 0 : leaf.lowerBound(from));
      }
      case Inner inner -> {
        int first = from == null ? 0 : inner.childFor(from);
        int last = to == null ? inner.size() - 1 : inner.childFor(to);
        long sum = 0;
        for (int i = first; i <= last; i++) {
          sum += indexedKeys(inner.child(i), i == first ? from : null, i == last ? to : null);
        }
        yield sum;
      }
    };
  }

  /** The sizes of the newest state that this index holds. */
  public KeySizes sizes() {
    return new IndexSizes(this);
  }

  public Scan scan(byte[] from, byte[] to) {
    return new Scan(this, from, to);
  }

  Node root() {
    return root;
  }

  long newest() {
    return newest;
  }

  int height() {
    return height;
  }

  static boolean isEmptyRange(byte[] from, byte[] to) {
    return from != null && to != null && Arrays.compareUnsigned(from, to) >= 0;
  }
}
