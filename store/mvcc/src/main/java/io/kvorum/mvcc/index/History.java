package io.kvorum.mvcc.index;

import java.util.Arrays;

/**
 * The revisions of one often written key, oldest first. Immutable to its holders: appending shares the arrays and writes behind the end that older
 * holders know, which is safe because only the newest one is ever appended to, by the one writer, and readers get theirs under the lock of a leaf.
 */
final class History {
  private static final int FIRST_CAPACITY = 16;

  /** A long and two ints, in arrays that are two thirds full on average. */
  private static final int REVISION_BYTES = 24;

  private final long[] mains;
  /** sub-revision shifted by 1, tombstone in bit 0. */
  private final int[] marks;

  private final int[] lengths;
  private final int size;
  private final long totalLength;

  private History(long[] mains, int[] marks, int[] lengths, int size, long totalLength) {
    this.lengths = lengths;
    this.totalLength = totalLength;
    this.mains = mains;
    this.marks = marks;
    this.size = size;
  }

  static History empty() {
    return new History(new long[FIRST_CAPACITY], new int[FIRST_CAPACITY], new int[FIRST_CAPACITY], 0, 0);
  }

  /** Reads all that is left of a cursor. */
  static History of(RevisionCursor cursor) {
    History newestFirst = empty();
    while (cursor.next()) {
      newestFirst = newestFirst.append(cursor.main(), cursor.sub(), cursor.tombstone(), cursor.length());
    }
    History oldestFirst = empty();
    for (int i = newestFirst.size - 1; i >= 0; i--) {
      oldestFirst = oldestFirst.append(newestFirst.mains[i], newestFirst.sub(i), newestFirst.tombstone(i), newestFirst.lengths[i]);
    }
    return oldestFirst;
  }

  History append(long main, int sub, boolean tombstone, int length) {
    long[] nextMains = mains;
    int[] nextMarks = marks;
    int[] nextLengths = lengths;
    if (size == mains.length) {
      nextMains = Arrays.copyOf(mains, size * 2);
      nextMarks = Arrays.copyOf(marks, size * 2);
      nextLengths = Arrays.copyOf(lengths, size * 2);
    }
    nextMains[size] = main;
    nextMarks[size] = sub << 1 | (tombstone ? 1 : 0);
    nextLengths[size] = length;
    return new History(nextMains, nextMarks, nextLengths, size + 1, totalLength + length);
  }

  /** Without the revisions that a compaction at {@code floor} makes dead, which go to the sink; this object when there are none. */
  History compact(long floor, DropSink sink) {
    int below = countAtMost(floor);
    if (below == 0) {
      return this;
    }
    boolean keepNewest = !tombstone(below - 1) || mains[below - 1] == floor;
    int dropped = keepNewest ? below - 1 : below;
    if (dropped == 0) {
      return this;
    }
    long leftLength = totalLength;
    for (int i = 0; i < dropped; i++) {
      leftLength -= lengths[i];
      sink.dropped(mains[i], sub(i));
    }
    int left = size - dropped;
    int capacity = Math.max(FIRST_CAPACITY, left + (left >> 1));
    long[] nextMains = new long[capacity];
    int[] nextMarks = new int[capacity];
    System.arraycopy(mains, dropped, nextMains, 0, left);
    System.arraycopy(marks, dropped, nextMarks, 0, left);
    int[] nextLengths = new int[capacity];
    System.arraycopy(lengths, dropped, nextLengths, 0, left);
    return new History(nextMains, nextMarks, nextLengths, left, leftLength);
  }

  int size() {
    return size;
  }

  long heapBytes() {
    return (long) REVISION_BYTES * size;
  }

  long main(int i) {
    return mains[i];
  }

  int sub(int i) {
    return marks[i] >>> 1;
  }

  boolean tombstone(int i) {
    return (marks[i] & 1) != 0;
  }

  int length(int i) {
    return lengths[i];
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
      if (mains[middle] <= limit) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
