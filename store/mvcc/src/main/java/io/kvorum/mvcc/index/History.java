package io.kvorum.mvcc.index;

import java.util.Arrays;

/**
 * The revisions of one often written key, oldest first. Immutable to its holders: appending shares the arrays and writes behind the end that older
 * holders know, which is safe because only the newest one is ever appended to, by the one writer, and readers get theirs under the lock of a leaf.
 */
final class History {
  /** Revisions are kept in chunks, so that neither a put nor a compaction needs the heap for a copy of millions of them. */
  private static final int CHUNK_REVISIONS = 256;

  private static final int FIRST_CAPACITY = 16;

  /** This object, and the headers of its arrays. */
  private static final int OVERHEAD_BYTES = 80;

  /** Each revision has two words: its main revision, and then its sub-revision, a bit for a tombstone, and its length in the lower half. */
  private final long[][] chunks;

  /** The position of the oldest revision in the first chunk. */
  private final int start;

  private final int size;
  private final int capacity;
  private final long totalLength;

  private History(long[][] chunks, int capacity, int start, int size, long totalLength) {
    this.chunks = chunks;
    this.start = start;
    this.size = size;
    this.capacity = capacity;
    this.totalLength = totalLength;
  }

  static History empty() {
    return new History(new long[][] {new long[2 * FIRST_CAPACITY]}, FIRST_CAPACITY, 0, 0, 0);
  }

  /** Returns the capacity of an only chunk with room for one more revision. It depends on nothing else, so a rebuilt history is no larger than a running one. */
  private static int capacityFor(int revisions) {
    int step = Math.max(FIRST_CAPACITY, Integer.highestOneBit(revisions) / 2);
    return (revisions / step + 1) * step;
  }

  /** Reads all that is left of a cursor. */
  static History of(RevisionCursor cursor) {
    History newestFirst = empty();
    while (cursor.next()) {
      newestFirst = newestFirst.append(cursor.main(), cursor.sub(), cursor.tombstone(), cursor.length());
    }
    History oldestFirst = empty();
    for (int i = newestFirst.size - 1; i >= 0; i--) {
      oldestFirst = oldestFirst.append(newestFirst.main(i), newestFirst.sub(i), newestFirst.tombstone(i), newestFirst.length(i));
    }
    return oldestFirst;
  }

  History append(long main, int sub, boolean tombstone, int length) {
    int end = start + size;
    // A put leaves room for a tombstone, because no quota refuses a delete.
    if ((tombstone ? end : end + 1) >= capacity) {
      return grown().append(main, sub, tombstone, length);
    }
    long[] chunk = chunks[end / CHUNK_REVISIONS];
    int at = 2 * (end % CHUNK_REVISIONS);
    chunk[at] = main;
    chunk[at + 1] = ((long) sub << 1 | (tombstone ? 1 : 0)) << Integer.SIZE | length;
    return new History(chunks, capacity, start, size + 1, totalLength + length);
  }

  private History grown() {
    if (capacity < CHUNK_REVISIONS) {
      int larger = capacityFor(capacity);
      return new History(new long[][] {Arrays.copyOf(chunks[0], 2 * larger)}, larger, start, size, totalLength);
    }
    int used = capacity / CHUNK_REVISIONS;
    long[][] more = used < chunks.length ? chunks : Arrays.copyOf(chunks, 2 * used);
    more[used] = new long[2 * CHUNK_REVISIONS];
    return new History(more, capacity + CHUNK_REVISIONS, start, size, totalLength);
  }

  private long word(int i, int which) {
    int position = start + i;
    return chunks[position / CHUNK_REVISIONS][2 * (position % CHUNK_REVISIONS) + which];
  }

  /** Without the revisions that a compaction at {@code floor} makes dead, which go to the sink; this object when there are none. */
  History compact(long floor, DropSink sink) {
    int below = countAtMost(floor);
    if (below == 0) {
      return this;
    }
    boolean keepNewest = !tombstone(below - 1) || main(below - 1) == floor;
    int dropped = keepNewest ? below - 1 : below;
    if (dropped == 0) {
      return this;
    }
    long leftLength = totalLength;
    for (int i = 0; i < dropped; i++) {
      leftLength -= length(i);
      sink.dropped(main(i), sub(i));
    }
    int left = size - dropped;
    if (left >= CHUNK_REVISIONS) {
      int first = start + dropped;
      long[][] kept = Arrays.copyOfRange(chunks, first / CHUNK_REVISIONS, capacity / CHUNK_REVISIONS);
      return new History(kept, kept.length * CHUNK_REVISIONS, first % CHUNK_REVISIONS, left, leftLength);
    }
    long[] chunk = new long[2 * capacityFor(left)];
    for (int i = 0; i < left; i++) {
      chunk[2 * i] = word(dropped + i, 0);
      chunk[2 * i + 1] = word(dropped + i, 1);
    }
    return new History(new long[][] {chunk}, capacityFor(left), 0, left, leftLength);
  }

  int size() {
    return size;
  }

  long heapBytes() {
    return OVERHEAD_BYTES + 2L * Long.BYTES * capacity;
  }

  long main(int i) {
    return word(i, 0);
  }

  int sub(int i) {
    return (int) (word(i, 1) >>> Integer.SIZE + 1);
  }

  boolean tombstone(int i) {
    return (word(i, 1) >>> Integer.SIZE & 1) != 0;
  }

  int length(int i) {
    return (int) word(i, 1);
  }

  /** Bytes of the records of all revisions. */
  long totalLength() {
    return totalLength;
  }

  /** How many of the oldest revisions are at or below a main revision. */
  int countAtMost(long limit) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (main(middle) <= limit) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
