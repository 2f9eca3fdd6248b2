package io.kvorum.mvcc.index;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyValueCodec;
import java.util.Arrays;

/**
 * Collects keys in order with their revision lists and packs them into a leaf. Reusable.
 *
 * <p>It drops the long prefix that a key shares with the one before it, so it holds little more than the leaf will.
 */
final class LeafBuilder {
  /** The keys, without the first {@link #omitted} bytes. */
  private byte[][] keys = new byte[Leaf.MAX_KEYS + 1][];

  /** How many bytes each key shares with the one before it. */
  private int[] common = new int[Leaf.MAX_KEYS + 1];

  private History[] spill = new History[Leaf.MAX_KEYS + 1];
  private int[] listEnds = new int[Leaf.MAX_KEYS + 1];
  private byte[] lists = new byte[1024];
  private int size;
  private byte[] lastKey;
  private final RevisionCursor cursor = new RevisionCursor();

  int size() {
    return size;
  }

  byte[] firstKey() {
    return keys[0];
  }

  int common(int i) {
    return common[i];
  }

  int keyBytes(int i) {
    return omitted(i) + keys[i].length;
  }

  /** Returns the length of the revision lists of the first keys. */
  int listBytes(int count) {
    return count == 0 ? 0 : listEnds[count - 1];
  }

  private int omitted(int i) {
    return common[i] > Leaf.LONG_PREFIX_BYTES ? common[i] : 0;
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
      common = Arrays.copyOf(common, size * 2);
      spill = Arrays.copyOf(spill, size * 2);
      listEnds = Arrays.copyOf(listEnds, size * 2);
    }
    int at = listBytes(size);
    int length = to - from;
    if (at + length > lists.length) {
      lists = Arrays.copyOf(lists, Math.max(lists.length * 2, at + length));
    }
    System.arraycopy(list, from, lists, at, length);
    common[size] = size == 0 ? 0 : Bytes.commonPrefix(lastKey, key);
    keys[size] = omitted(size) == 0 ? key : Arrays.copyOfRange(key, omitted(size), key.length);
    lastKey = key;
    spill[size] = spilled;
    listEnds[size] = at + length;
    size++;
  }

  /** Adds a key with its revisions, packed if they are few. */
  void add(byte[] key, History revisions) {
    byte[] list = revisions.size() > RevisionList.MAX_DELETED_BYTES ? null : RevisionList.pack(revisions);
    if (list == null || RevisionList.isTooLong(list)) {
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
    if (RevisionList.isTooLong(list)) {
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
    return build(size);
  }

  /** Packs the first keys, and keeps the others for the next leaf. */
  Leaf build(int count) {
    int shared = prefixBytes(count);
    byte[] prefix = Arrays.copyOf(keys[0], shared);
    int total = 0;
    int listStart = 0;
    boolean spills = false;
    for (int i = 0; i < count; i++) {
      total += Leaf.entryBytes(keyBytes(i) - shared, listEnds[i] - listStart);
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
    int previousSuffix = 0;
    listStart = 0;
    for (int i = 0; i < count; i++) {
      int suffixBytes = keyBytes(i) - shared;
      at = KeyValueCodec.writeVarint(data, at, suffixBytes);
      int repeated = Math.max(0, omitted(i) - shared);
      if (repeated > 0) {
        System.arraycopy(data, previousSuffix, data, at, repeated);
      }
      int own = suffixBytes - repeated;
      System.arraycopy(keys[i], keys[i].length - own, data, at + repeated, own);
      previousSuffix = at;
      at = Leaf.writeList(data, at + suffixBytes, lists, listStart, listEnds[i] - listStart);
      place(i, lists, listStart, listEnds[i]);
      cursor.next();
      live += cursor.tombstone() ? 0 : 1;
      newest = Math.max(newest, cursor.main());
      liveBytes += cursor.tombstone() ? 0 : cursor.length();
      plain &= !cursor.tombstone() && (spill[i] == null ? cursor.position() == listEnds[i] : spill[i].size() == 1);
      storedBytes += cursor.totalLength();
      listStart = listEnds[i];
    }
    Leaf leaf = new Leaf(prefix, count, data, 0, spills ? Arrays.copyOf(spill, count) : null, new Leaf.Sums(live, liveBytes, storedBytes, newest, plain));
    remove(leaf);
    return leaf;
  }

  private int prefixBytes(int count) {
    int shared = keys[0].length;
    for (int i = 1; i < count; i++) {
      shared = Math.min(shared, common[i]);
    }
    return shared;
  }

  private void place(int i, byte[] data, int from, int to) {
    if (spill[i] != null) {
      cursor.spilled(spill[i]);
    } else {
      cursor.packed(data, from, to);
    }
  }

  /** Removes the keys that have been packed, and moves the others to the front. */
  private void remove(Leaf packed) {
    int count = packed.size();
    if (count < size && omitted(count) > 0) {
      byte[] whole = Arrays.copyOf(packed.keyAt(count - 1), keyBytes(count));
      System.arraycopy(keys[count], 0, whole, omitted(count), keys[count].length);
      keys[count] = whole;
    }
    int removedBytes = listBytes(count);
    System.arraycopy(lists, removedBytes, lists, 0, listBytes(size) - removedBytes);
    for (int i = count; i < size; i++) {
      keys[i - count] = keys[i];
      common[i - count] = i == count ? 0 : common[i];
      spill[i - count] = spill[i];
      listEnds[i - count] = listEnds[i] - removedBytes;
    }
    Arrays.fill(keys, size - count, size, null);
    Arrays.fill(spill, size - count, size, null);
    size -= count;
  }
}
