package io.kvorum.mvcc.index;

import io.kvorum.mvcc.Change;
import java.util.Arrays;

/** Collects keys in order with their revision lists and packs them into a leaf. Reusable. */
final class LeafBuilder {
  private byte[][] keys = new byte[Leaf.MAX_KEYS + 1][];
  private History[] spill = new History[Leaf.MAX_KEYS + 1];
  private int[] listEnds = new int[Leaf.MAX_KEYS + 1];
  private byte[] lists = new byte[1024];
  private int size;
  private int keyBytes;
  private final RevisionCursor cursor = new RevisionCursor();

  int size() {
    return size;
  }

  /** Bytes that the leaf takes at most. */
  int bytes() {
    return keyBytes + listsLength();
  }

  /**
   * Adds a key above all earlier ones.
   *
   * @param list array that holds the packed list from {@code from} to {@code to}; empty when spilled
   * @param spilled revisions outside the leaf, or null
   */
  void add(byte[] key, byte[] list, int from, int to, History spilled) {
    if (size == keys.length) {
      keys = Arrays.copyOf(keys, size * 2);
      spill = Arrays.copyOf(spill, size * 2);
      listEnds = Arrays.copyOf(listEnds, size * 2);
    }
    int at = listsLength();
    int length = to - from;
    if (at + length > lists.length) {
      lists = Arrays.copyOf(lists, Math.max(lists.length * 2, at + length));
    }
    System.arraycopy(list, from, lists, at, length);
    keys[size] = key;
    spill[size] = spilled;
    listEnds[size] = at + length;
    keyBytes += key.length;
    size++;
  }

  /** Adds a key with its revisions, packed if they are few. */
  void add(byte[] key, History revisions) {
    byte[] list = revisions.size() > RevisionList.MAX_PACKED_BYTES ? null : RevisionList.pack(revisions);
    if (list == null || list.length > RevisionList.MAX_PACKED_BYTES) {
      add(key, Bytes.EMPTY, 0, 0, revisions);
    } else {
      add(key, list, 0, list.length, null);
    }
  }

  void addFrom(Leaf leaf, int i) {
    add(leaf.keyAt(i), leaf.data(), leaf.listStart(i), leaf.end(i), leaf.spilled(i));
  }

  /** Adds a key of a leaf, with a tombstone as its newest revision. */
  void addDeleted(Leaf leaf, int i, Change tombstone) {
    int length = tombstone.encoded().length;
    if (leaf.spilled(i) != null) {
      add(tombstone.key(), Bytes.EMPTY, 0, 0, leaf.spilled(i).append(tombstone.main(), tombstone.sub(), true, length));
      return;
    }
    byte[] list = RevisionList.prepend(leaf.data(), leaf.listStart(i), leaf.end(i), tombstone.main(), tombstone.sub(), true, length);
    if (list.length > RevisionList.MAX_PACKED_BYTES) {
      cursor.packed(list, 0, list.length);
      add(tombstone.key(), Bytes.EMPTY, 0, 0, History.of(cursor));
    } else {
      add(tombstone.key(), list, 0, list.length, null);
    }
  }

  void addAll(Leaf leaf, int from, int to) {
    for (int i = from; i < to; i++) {
      addFrom(leaf, i);
    }
  }

  /** Packs what was added and starts anew. At least one key. */
  Leaf build() {
    int shared = size == 1 ? keys[0].length : Bytes.commonPrefix(keys[0], keys[size - 1]);
    byte[] prefix = Arrays.copyOf(keys[0], shared);
    int total = 0;
    int listStart = 0;
    boolean spills = false;
    for (int i = 0; i < size; i++) {
      total += Leaf.entryBytes(keys[i].length - shared, listEnds[i] - listStart);
      listStart = listEnds[i];
      spills |= spill[i] != null;
    }
    byte[] data = new byte[total];
    int live = 0;
    long liveBytes = 0;
    long storedBytes = 0;
    long newest = 0;
    boolean plain = true;
    int at = 0;
    listStart = 0;
    for (int i = 0; i < size; i++) {
      at = Leaf.writeEntry(data, at, keys[i], shared, lists, listStart, listEnds[i] - listStart);
      place(i, lists, listStart, listEnds[i]);
      cursor.next();
      live += cursor.tombstone() ? 0 : 1;
      newest = Math.max(newest, cursor.main());
      liveBytes += cursor.tombstone() ? 0 : cursor.length();
      plain &= !cursor.tombstone() && (spill[i] == null ? cursor.position() == listEnds[i] : spill[i].size() == 1);
      storedBytes += cursor.totalLength();
      listStart = listEnds[i];
    }
    Leaf leaf = new Leaf(prefix, size, data, 0, spills ? Arrays.copyOf(spill, size) : null, new Leaf.Sums(live, liveBytes, storedBytes, newest, plain));
    clear();
    return leaf;
  }

  private void place(int i, byte[] data, int from, int to) {
    if (spill[i] != null) {
      cursor.spilled(spill[i]);
    } else {
      cursor.packed(data, from, to);
    }
  }

  private int listsLength() {
    return size == 0 ? 0 : listEnds[size - 1];
  }

  private void clear() {
    Arrays.fill(keys, 0, size, null);
    Arrays.fill(spill, 0, size, null);
    size = 0;
    keyBytes = 0;
  }
}
