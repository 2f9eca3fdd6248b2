package io.kvorum.mvcc.index;

import java.util.function.Supplier;

/** Walks the keys of a range in order. Used by one thread. */
public final class Scan {
  private final byte[] to;
  private final Inner[] path;
  private final int[] slots;
  private final int height;
  private final long newest;
  private StoredLeaf stored;
  private Leaf leaf;
  private int position;
  private int end;

  /** The leaf that was entered or asked for a deferred key last. */
  private Copy recent;

  private record Copy(StoredLeaf of, Leaf content) {}

  Scan(IndexView view, byte[] from, byte[] to) {
    this.to = to;
    this.newest = view.newest();
    this.height = view.height();
    this.path = new Inner[height];
    this.slots = new int[height];
    if (IndexView.isEmptyRange(from, to)) {
      return;
    }
    Node node = view.root();
    for (int level = 0; level < height; level++) {
      path[level] = (Inner) node;
      slots[level] = from == null ? 0 : path[level].childFor(from);
      node = path[level].child(slots[level]);
    }
    enter((StoredLeaf) node);
    position = (from == null ? 0 : leaf.lowerBound(from)) - 1;
  }

  /** Moves to the next key that has a revision at or below the given one, and puts the cursor at the newest of those. */
  boolean next(long revision, RevisionCursor at) {
    while (leaf != null) {
      if (++position < end) {
        leaf.revisions(position, at);
        if (at.atMost(Math.min(revision, newest))) {
          return true;
        }
      } else if (end < leaf.size()) {
        leaf = null;
      } else {
        advance();
      }
    }
    return false;
  }

  /**
   * Moves to the next key that is live at a revision.
   *
   * @param at stands at the key's revision then
   */
  public boolean nextLive(long revision, RevisionCursor at) {
    while (next(revision, at)) {
      if (!at.tombstone()) {
        return true;
      }
    }
    return false;
  }

  public byte[] key() {
    return leaf.keyAt(position);
  }

  /**
   * Returns the current key when asked, even after the scan has moved on or the index has changed. It holds no copy of the leaf, because no budget counts that.
   *
   * @param at stands at a revision of the key
   */
  public Supplier<byte[]> deferredKey(RevisionCursor at) {
    StoredLeaf current = stored;
    int slot = position;
    long main = at.main();
    int sub = at.sub();
    return () -> keyOf(current, slot, main, sub);
  }

  /** A stored leaf only gains keys and revisions, so the key is at its former position or behind it. */
  private byte[] keyOf(StoredLeaf source, int formerPosition, long main, int sub) {
    Copy copy = recent;
    if (copy.of != source) {
      copy = new Copy(source, source.read());
      recent = copy;
    }
    RevisionCursor at = new RevisionCursor();
    for (int i = formerPosition; ; i++) {
      copy.content.revisions(i, at);
      for (boolean more = at.atMost(main); more && at.main() == main; more = at.next()) {
        if (at.sub() == sub) {
          return copy.content.keyAt(i);
        }
      }
    }
  }

  private void enter(StoredLeaf next) {
    stored = next;
    leaf = next.read();
    recent = new Copy(next, leaf);
    position = -1;
    end = to == null ? leaf.size() : leaf.lowerBound(to);
  }

  private void advance() {
    int level = height - 1;
    while (level >= 0 && slots[level] == path[level].size() - 1) {
      level--;
    }
    if (level < 0) {
      leaf = null;
      return;
    }
    slots[level]++;
    Node node = path[level].child(slots[level]);
    for (int below = level + 1; below < height; below++) {
      path[below] = (Inner) node;
      slots[below] = 0;
      node = path[below].child(0);
    }
    enter((StoredLeaf) node);
  }
}
