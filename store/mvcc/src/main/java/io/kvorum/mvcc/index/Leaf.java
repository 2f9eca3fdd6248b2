package io.kvorum.mvcc.index;

import io.kvorum.mvcc.KeyValueCodec;
import java.util.Arrays;

/**
 * The content of a {@link StoredLeaf} at one time: some tens of keys with their revisions, packed; immutable.
 *
 * <p>Of each key the part that all keys of the leaf share ({@code prefix}) is stored once. An entry of {@code data} holds varint(length behind the prefix),
 * those bytes, one byte with the length of the packed revision list, and that list (none when the key's revisions are spilled).
 */
final class Leaf {
  static final int MAX_KEYS = 64;

  /** Limits the entries. With a prefix that is not long, a full leaf fits the largest of the {@link Slots}. */
  static final int MAX_BYTES = 7_680;

  /** A longer prefix is costly to repeat, in the other half of a split leaf and in the separator. */
  static final int LONG_PREFIX_BYTES = 500;

  static final Leaf EMPTY = new Leaf(Bytes.EMPTY, 0, Bytes.EMPTY, 0, null, new Sums(0, 0, 0, 0, true));

  private final byte[] prefix;
  private final int size;
  private final byte[] data;

  /** Where each entry begins in data, and then the end of the last one. */
  private final int[] starts;

  /** Null, or per entry the spilled revisions or null. */
  private final History[] spill;

  private final Sums sums;

  /** @param start where the entries begin in data; 0 unless that is a slab */
  Leaf(byte[] prefix, int size, byte[] data, int start, History[] spill, Sums sums) {
    this.prefix = prefix;
    this.size = size;
    this.data = data;
    this.spill = spill;
    this.sums = sums;
    this.starts = new int[size + 1];
    starts[0] = start;
    for (int i = 0; i < size; i++) {
      int list = listStart(i);
      starts[i + 1] = list + data[list - 1];
    }
  }

  /**
   * As {@link Node} defines them.
   *
   * @param plain each key has exactly one revision, a put: nothing here can ever be compacted
   */
  record Sums(int live, long liveBytes, long storedBytes, long newest, boolean plain) {}

  /** Replaces a part of a leaf's data by some bytes. The other components describe the leaf afterwards. */
  @SuppressWarnings("ArrayRecordComponent")
  record Edit(int from, int to, byte[] bytes, byte[] prefix, int size, History[] spill, Sums sums) {
    int growth() {
      return bytes.length - (to - from);
    }
  }

  int size() {
    return size;
  }

  Sums sums() {
    return sums;
  }

  long live() {
    return sums.live;
  }

  long newest() {
    return sums.newest;
  }

  boolean plain() {
    return sums.plain;
  }

  int bytes() {
    return starts[size] - starts[0];
  }

  /** Estimates the heap of the spilled revisions of the keys from one position to before another. */
  long spilledBytes(int first, int end) {
    long bytes = 0;
    for (int i = first; spill != null && i < end; i++) {
      bytes += spill[i] == null ? 0 : spill[i].heapBytes();
    }
    return bytes;
  }

  /**
   * Decides whether keys are too many for one leaf, both in the running index and in a rebuilt one. Revisions do not count behind a long prefix, because a
   * range delete could otherwise split every leaf and double the index.
   *
   * @param entryBytes the length of all entries, including their revision lists
   */
  static boolean isOversized(int keys, int prefixBytes, long entryBytes, int listBytes) {
    long counted = prefixBytes > LONG_PREFIX_BYTES ? entryBytes - listBytes : entryBytes;
    return keys > MAX_KEYS || keys > 1 && counted > MAX_BYTES;
  }

  boolean isOversized() {
    int listBytes = 0;
    for (int i = 0; i < size; i++) {
      listBytes += end(i) - listStart(i);
    }
    return isOversized(size, prefix.length, bytes(), listBytes);
  }

  boolean isOversizedBy(Edit edit) {
    return edit.size > MAX_KEYS || bytes() + edit.growth() > MAX_BYTES && with(edit).isOversized();
  }

  /** Returns the length of the entries if they shared only so many bytes of the prefix. */
  long bytesBehind(int shared) {
    return bytes() + (long) size * (prefix.length - shared);
  }

  /** Whether a new key lacks so much of the prefix that the other entries would outgrow the leaf. */
  boolean isOverexpandedBy(byte[] key) {
    int shared = Bytes.commonPrefix(prefix, key);
    return shared < prefix.length && bytesBehind(shared) > MAX_BYTES;
  }

  /** Position of a key, or -(position where it belongs) - 1. */
  int find(byte[] key) {
    int shared = prefix.length;
    int order = Arrays.compareUnsigned(key, 0, Math.min(key.length, shared), prefix, 0, shared);
    if (order != 0) {
      return order < 0 ? -1 : -size - 1;
    }
    int low = 0;
    int high = size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int length = suffixLength(middle);
      int suffix = start(middle) + KeyValueCodec.varintSize(length);
      int c = Arrays.compareUnsigned(data, suffix, suffix + length, key, shared, key.length);
      if (c == 0) {
        return middle;
      } else if (c < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  /** Number of keys below the given one. */
  int lowerBound(byte[] key) {
    int at = find(key);
    return at >= 0 ? at : -at - 1;
  }

  byte[] keyAt(int i) {
    int length = suffixLength(i);
    byte[] key = Arrays.copyOf(prefix, prefix.length + length);
    System.arraycopy(data, start(i) + KeyValueCodec.varintSize(length), key, prefix.length, length);
    return key;
  }

  /** Puts a cursor before the newest revision of a key. */
  void revisions(int i, RevisionCursor into) {
    if (spill != null && spill[i] != null) {
      into.spilled(spill[i]);
    } else {
      into.packed(data, listStart(i), end(i));
    }
  }

  /** Whether the newest revision of a key is a put. */
  boolean liveNewest(int i) {
    if (sums.live == size) {
      return true;
    }
    if (spill != null && spill[i] != null) {
      History history = spill[i];
      return !history.tombstone(history.size() - 1);
    }
    return (data[listStart(i)] & RevisionCursor.TOMBSTONE) == 0;
  }

  /** Returns the edit that gives the key at a position one newer revision. */
  Edit addRevision(int i, long main, int sub, boolean tombstone, int recordBytes) {
    RevisionCursor cursor = new RevisionCursor();
    revisions(i, cursor);
    cursor.next();
    Sums next = cursor.tombstone() ? sumsWith(0, 0, main, tombstone, recordBytes, false) : sumsWith(1, cursor.length(), main, tombstone, recordBytes, false);
    int listStart = listStart(i);
    if (spill != null && spill[i] != null) {
      History[] nextSpill = spill.clone();
      nextSpill[i] = spill[i].append(main, sub, tombstone, recordBytes);
      return new Edit(listStart, listStart, Bytes.EMPTY, prefix, size, nextSpill, next);
    }
    byte[] list = RevisionList.prepend(data, listStart, end(i), main, sub, tombstone, recordBytes);
    History[] nextSpill = spill;
    if (RevisionList.isTooLong(list)) {
      cursor.packed(list, 0, list.length);
      nextSpill = spill == null ? new History[size] : spill.clone();
      nextSpill[i] = History.of(cursor);
      list = Bytes.EMPTY;
    }
    byte[] withLength = new byte[1 + list.length];
    withLength[0] = (byte) list.length;
    System.arraycopy(list, 0, withLength, 1, list.length);
    return new Edit(listStart - 1, end(i), withLength, prefix, size, nextSpill, next);
  }

  private Sums sumsWith(int replacedKeys, int replacedBytes, long main, boolean tombstone, int recordBytes, boolean plain) {
    int live = sums.live - replacedKeys + (tombstone ? 0 : 1);
    long liveBytes = sums.liveBytes - replacedBytes + (tombstone ? 0 : recordBytes);
    return new Sums(live, liveBytes, sums.storedBytes + recordBytes, Math.max(sums.newest, main), plain);
  }

  /** Returns the edit that adds a key, at the position where it belongs. */
  Edit addKey(int i, byte[] key, long main, int sub, boolean tombstone, int recordBytes) {
    byte[] list = RevisionList.single(main, sub, tombstone, recordBytes);
    int shared = prefix.length;
    if (size == 0 || Arrays.mismatch(key, 0, Math.min(key.length, shared), prefix, 0, shared) >= 0) {
      LeafBuilder builder = new LeafBuilder();
      builder.addAll(this, 0, i);
      builder.add(key, list, 0, list.length, null);
      builder.addAll(this, i, size);
      return replaceBy(builder.build());
    }
    int suffixBytes = key.length - shared;
    byte[] entry = new byte[entryBytes(suffixBytes, list.length)];
    int at = KeyValueCodec.writeVarint(entry, 0, suffixBytes);
    System.arraycopy(key, shared, entry, at, suffixBytes);
    writeList(entry, at + suffixBytes, list, 0, list.length);
    History[] nextSpill = null;
    if (spill != null) {
      nextSpill = new History[size + 1];
      System.arraycopy(spill, 0, nextSpill, 0, i);
      System.arraycopy(spill, i, nextSpill, i + 1, size - i);
    }
    return new Edit(start(i), start(i), entry, prefix, size + 1, nextSpill, sumsWith(0, 0, main, tombstone, recordBytes, sums.plain && !tombstone));
  }

  /** Returns the edit that replaces everything by a leaf from a builder. */
  Edit replaceBy(Leaf built) {
    return new Edit(starts[0], starts[size], built.data, built.prefix, built.size, built.spill, built.sums);
  }

  /** Returns a leaf with the keys from one position to before another. */
  Leaf part(int from, int to) {
    LeafBuilder builder = new LeafBuilder();
    builder.addAll(this, from, to);
    return builder.build();
  }

  /** Returns an edited copy. */
  Leaf with(Edit edit) {
    byte[] out = new byte[bytes() + edit.growth()];
    int before = edit.from - starts[0];
    System.arraycopy(data, starts[0], out, 0, before);
    System.arraycopy(edit.bytes, 0, out, before, edit.bytes.length);
    System.arraycopy(data, edit.to, out, before + edit.bytes.length, starts[size] - edit.to);
    return new Leaf(edit.prefix, edit.size, out, 0, edit.spill == null ? null : edit.spill.clone(), edit.sums);
  }

  static int entryBytes(int suffixBytes, int listBytes) {
    return KeyValueCodec.varintSize(suffixBytes) + suffixBytes + 1 + listBytes;
  }

  /** Writes the part of an entry that follows its key, and returns where it ends. */
  static int writeList(byte[] out, int at, byte[] lists, int listStart, int listBytes) {
    out[at] = (byte) listBytes;
    System.arraycopy(lists, listStart, out, at + 1, listBytes);
    return at + 1 + listBytes;
  }

  /** A copy without what a compaction makes dead: this object when there is nothing, null when no key is left. */
  Leaf compact(long floor, DropSink sink) {
    LeafBuilder builder = new LeafBuilder();
    RevisionCursor cursor = new RevisionCursor();
    boolean changed = false;
    for (int i = 0; i < size; i++) {
      if (spill != null && spill[i] != null) {
        History after = spill[i].compact(floor, sink);
        changed |= after != spill[i];
        if (after.size() > 0) {
          builder.add(keyAt(i), after);
        }
        continue;
      }
      // Newest first, so what is kept is the beginning of the list.
      int start = listStart(i);
      cursor.packed(data, start, end(i));
      int kept = cursor.keptAbove(floor, sink);
      changed |= kept != end(i);
      if (kept > start) {
        builder.add(keyAt(i), data, start, kept, null);
      }
    }
    if (!changed) {
      return this;
    }
    return builder.size() == 0 ? null : builder.build();
  }

  /** Returns a copy without the revisions above the given one, or null if no key is left. */
  Leaf upTo(long revision) {
    LeafBuilder builder = new LeafBuilder();
    RevisionCursor cursor = new RevisionCursor();
    for (int i = 0; i < size; i++) {
      revisions(i, cursor);
      History all = spilled(i) != null ? spilled(i) : History.of(cursor);
      History kept = History.empty();
      for (int n = 0; n < all.size() && all.main(n) <= revision; n++) {
        kept = kept.append(all.main(n), all.sub(n), all.tombstone(n), all.length(n));
      }
      if (kept.size() > 0) {
        builder.add(keyAt(i), kept);
      }
    }
    return builder.size() == 0 ? null : builder.build();
  }

  History spilled(int i) {
    return spill == null ? null : spill[i];
  }

  History[] spill() {
    return spill;
  }

  byte[] prefix() {
    return prefix;
  }

  byte[] data() {
    return data;
  }

  int listStart(int i) {
    int at = start(i);
    if (data[at] >= 0) {
      return at + 1 + data[at] + 1;
    }
    int length = suffixLength(i);
    return at + KeyValueCodec.varintSize(length) + length + 1;
  }

  int end(int i) {
    return starts[i + 1];
  }

  private int start(int i) {
    return starts[i];
  }

  private int suffixLength(int i) {
    int at = start(i);
    byte next = data[at];
    if (next >= 0) {
      return next;
    }
    int length = next & 0x7f;
    for (int shift = 7; next < 0; shift += 7) {
      next = data[++at];
      length |= (next & 0x7f) << shift;
    }
    return length;
  }
}
