package io.kvorum.mvcc.index;

import io.kvorum.mvcc.Change;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The writer's side of the index: a B+tree whose views keep their structure and ignore later revisions. One thread at a time.
 *
 * <ol>
 *   <li>{@link #seek} descends to a key and remembers the path.
 *   <li>{@link #add} writes the revision into the leaf, and changes the sums along the path, all in place.
 *   <li>A split, a compaction and a truncation instead replace leaves and the paths to them, because older views need the keys and revisions that they remove.
 * </ol>
 */
public final class KeyIndex {
  private static final int MAX_HEIGHT = 16;

  private final Slots storage = new Slots();
  private Node root;
  /** Inner levels above the leaves. */
  private int height;

  private long liveKeyBytes;
  private int longestKeyBytes;
  private long heapBytes;

  /** Counts the slices that have changed the tree. Each may have given the key range of a removed leaf to its neighbour. */
  private int generation;

  private final Inner[] path = new Inner[MAX_HEIGHT];
  private final int[] slots = new int[MAX_HEIGHT];
  private byte[] soughtKey;
  private StoredLeaf stored;
  private Leaf leaf;
  private int position;

  public KeyIndex() {
    root = store(Leaf.EMPTY);
  }

  /** Replaces the empty tree by one whose leaves were stored in this index. */
  void adopt(Node builtRoot, int builtHeight, long keyBytes, int longest) {
    retire((StoredLeaf) root);
    root = builtRoot;
    height = builtHeight;
    liveKeyBytes = keyBytes;
    longestKeyBytes = longest;
  }

  StoredLeaf store(Leaf content) {
    StoredLeaf created = new StoredLeaf(storage, generation, content);
    heapBytes += created.heapBytes();
    return created;
  }

  /** Each leaf that leaves the tree must pass here, or its slot is lost. */
  void retire(StoredLeaf removed) {
    heapBytes -= removed.heapBytes();
    removed.retire();
  }

  /**
   * Finds a key, for reading its revisions and for {@link #add}.
   *
   * @param into stands before the key's newest revision when it is found, and can move on until the next change
   * @return whether the key has any revision
   */
  public boolean seek(byte[] key, RevisionCursor into) {
    Node node = root;
    for (int level = 0; level < height; level++) {
      Inner inner = (Inner) node;
      int slot = inner.childFor(key);
      path[level] = inner;
      slots[level] = slot;
      node = inner.child(slot);
    }
    stored = (StoredLeaf) node;
    leaf = stored.peek();
    soughtKey = key;
    position = leaf.find(key);
    if (position < 0) {
      return false;
    }
    leaf.revisions(position, into);
    return true;
  }

  /**
   * Gives the key that was last sought a newer revision. Its revisions must ascend.
   *
   * @param recordBytes the length of the revision's record
   * @throws IllegalStateException if nothing was sought since the last change
   */
  public void add(long main, int sub, boolean tombstone, int recordBytes) {
    if (leaf == null) {
      throw new IllegalStateException("no key was sought");
    }
    longestKeyBytes = Math.max(longestKeyBytes, soughtKey.length);
    if (position < 0 && leaf.isOverexpandedBy(soughtKey)) {
      liveKeyBytes += tombstone ? 0 : soughtKey.length;
      addBeside(Leaf.EMPTY.with(Leaf.EMPTY.addKey(0, soughtKey, main, sub, tombstone, recordBytes)));
      return;
    }
    Leaf.Edit edit =
        position >= 0
            ? leaf.addRevision(position, main, sub, tombstone, recordBytes)
            : leaf.addKey(-position - 1, soughtKey, main, sub, tombstone, recordBytes);
    liveKeyBytes += (edit.sums().live() - leaf.live()) * soughtKey.length;
    editSought(edit);
  }

  /** Gives the sought key its own leaf. It lacks the prefix of the sought leaf, so it is below or above all keys there. */
  private void addBeside(Leaf alone) {
    Leaf present = stored.read();
    retire(stored);
    if (position == -1) {
      replaceByTwo(alone, present);
    } else {
      replaceByTwo(present, alone);
    }
    leaf = null;
    soughtKey = null;
  }

  private void editSought(Leaf.Edit edit) {
    boolean appended = -position - 1 == leaf.size();
    if (leaf.isOversizedBy(edit)) {
      split(retireSought(edit), appended ? leaf.size() : edit.size() / 2);
    } else if ((appended || position == -1) && stored.generation() != generation) {
      // In an older view, a key beyond those of this leaf may belong to a neighbour that has been removed since.
      replace(height - 1, store(retireSought(edit)));
    } else {
      heapBytes -= stored.heapBytes();
      stored.apply(leaf, edit);
      heapBytes += stored.heapBytes();
      Leaf.Sums before = leaf.sums();
      Leaf.Sums after = edit.sums();
      for (int level = 0; level < height; level++) {
        path[level].add(after.live() - before.live(), after.liveBytes() - before.liveBytes(), after.storedBytes() - before.storedBytes(), after.newest());
        if (position < 0) {
          path[level].keyAdded();
        }
      }
    }
    leaf = null;
    soughtKey = null;
  }

  /** Returns the edited content, which is copied before another leaf takes the slot. */
  private Leaf retireSought(Leaf.Edit edit) {
    Leaf edited = leaf.with(edit);
    retire(stored);
    return edited;
  }

  /** Deletes consecutive live keys, and copies each of their leaves only once. */
  public void addTombstones(List<Change> tombstones) {
    RevisionCursor cursor = new RevisionCursor();
    LeafBuilder builder = new LeafBuilder();
    for (int done = 0; done < tombstones.size(); ) {
      Change first = tombstones.get(done);
      if (!seek(first.key(), cursor) || !leaf.liveNewest(position)) {
        throw new IllegalStateException("the key of revision " + first.main() + "." + first.sub() + " is not live");
      }
      for (int i = 0; i < leaf.size(); i++) {
        if (i >= position && done < tombstones.size() && leaf.liveNewest(i)) {
          liveKeyBytes -= tombstones.get(done).key().length;
          builder.addDeleted(leaf, i, tombstones.get(done++));
        } else {
          builder.addFrom(leaf, i);
        }
      }
      editSought(leaf.replaceBy(builder.build()));
    }
  }

  /** Estimates the heap that the index takes, without what only older views hold. */
  public long heapBytes() {
    return heapBytes + root.separatorBytes();
  }

  /** Returns the length of all records that the index names. */
  public long storedBytes() {
    return root.storedBytes();
  }

  /** Puts a node below the path's given level, in copies of that and all levels above. */
  private void replace(int fromLevel, Node child) {
    Node below = child;
    for (int level = fromLevel; level >= 0; level--) {
      below = path[level].withChild(slots[level], below);
    }
    root = below;
  }

  /** Splits the retired sought leaf before a position. If that leaves a part oversized, it cuts next to the sought key instead, which must be long. */
  private void split(Leaf full, int cut) {
    Leaf left = full.part(0, cut);
    Leaf right = full.part(cut, full.size());
    if (position >= 0 || !left.isOversized() && !right.isOversized()) {
      replaceByTwo(left, right);
      return;
    }
    int atKey = Math.max(1, -position - 1);
    right = full.part(atKey, full.size());
    replaceByTwo(full.part(0, atKey), right);
    if (right.isOversized()) {
      seek(right.keyAt(0), new RevisionCursor());
      retire(stored);
      replaceByTwo(right.part(0, 1), right.part(1, right.size()));
    }
  }

  private void replaceByTwo(Leaf low, Leaf high) {
    byte[] separator = separator(low.keyAt(low.size() - 1), high.keyAt(0));
    Node left = store(low);
    Node right = store(high);
    for (int level = height - 1; level >= 0; level--) {
      Inner grown = path[level].withSplit(slots[level], left, separator, right);
      if (grown.size() <= Inner.FANOUT) {
        replace(level - 1, grown);
        return;
      }
      int middle = slots[level] == grown.size() - 2 ? grown.size() - 2 : grown.size() / 2;
      separator = grown.separator(middle);
      left = grown.part(0, middle);
      right = grown.part(middle, grown.size());
    }
    root = Inner.of(List.of(left, right), Arrays.asList(null, separator));
    height++;
  }

  /** The shortest key above {@code low} and not above {@code high}. */
  private static byte[] separator(byte[] low, byte[] high) {
    return Arrays.copyOf(high, Bytes.commonPrefix(low, high) + 1);
  }

  /** The present state. A view that is taken between two changes of one main revision may also show its later changes. */
  public IndexView current() {
    return new IndexView(root, height);
  }

  /** Keys whose newest revision is a put. */
  public long live() {
    return root.live();
  }

  /** The sum of the lengths of the live keys. */
  public long liveKeyBytes() {
    return liveKeyBytes;
  }

  /** At least the length of the longest live key. */
  public int longestKeyBytes() {
    return longestKeyBytes;
  }

  /**
   * One bounded slice of a compaction: the keys of at most one lowest inner node (some 4,000), from a key on. Nothing visible at or above the floor changes;
   * so slices may run at any time between changes, and a pass may be given up in the middle.
   *
   * @param from where the slice before ended, null to begin
   * @param floor the compacted revision
   * @return where to go on, null when the pass is complete
   */
  public byte[] compact(byte[] from, long floor, DropSink sink) {
    return prune(from, before -> before.plain() ? before : pruned(before, content -> content.compact(floor, sink)));
  }

  /** One slice of a pass that removes all revisions above the given one. The slices are those of {@link #compact}. */
  public byte[] truncate(byte[] from, long revision) {
    return prune(from, before -> before.newest() <= revision ? before : pruned(before, content -> truncated(content, revision)));
  }

  private StoredLeaf pruned(StoredLeaf before, UnaryOperator<Leaf> change) {
    Leaf content = before.read();
    Leaf after = change.apply(content);
    if (after == content) {
      return before;
    }
    retire(before);
    return after == null ? null : store(after);
  }

  private Leaf truncated(Leaf before, long revision) {
    Leaf after = before.upTo(revision);
    count(before, -1);
    if (after != null) {
      count(after, 1);
    }
    return after;
  }

  private void count(Leaf counted, int sign) {
    for (int i = 0; i < counted.size(); i++) {
      int keyBytes = counted.liveNewest(i) ? counted.keyAt(i).length : 0;
      liveKeyBytes += (long) sign * keyBytes;
      longestKeyBytes = Math.max(longestKeyBytes, keyBytes);
    }
  }

  private byte[] prune(byte[] from, UnaryOperator<StoredLeaf> leaves) {
    Compaction slice = new Compaction(this, from, leaves);
    Node next = slice.run(root, height);
    leaf = null;
    // The path would keep the whole former tree on the heap until the next write.
    stored = null;
    Arrays.fill(path, null);
    generation += next == root ? 0 : 1;
    root = next == null ? store(Leaf.EMPTY) : next;
    height = next == null ? 0 : height;
    while (root instanceof Inner inner && inner.size() == 1) {
      root = inner.child(0);
      height--;
    }
    return slice.next();
  }
}
