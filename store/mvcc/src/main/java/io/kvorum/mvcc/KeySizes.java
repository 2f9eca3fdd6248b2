package io.kvorum.mvcc;

/**
 * The sizes of the keys in one state of the key index. No method reads a record. Ranges are {@code
 * [from, to)}, with null for an open end. Deleted keys are included as long as they have a history.
 */
public interface KeySizes {
  /** Returns the size of a range, in O(log n) plus the leaves changed since this state. */
  RangeSize of(byte[] from, byte[] to);

  /** Estimates the heap that a range takes in the index. It visits every leaf of the range. */
  long heapBytes(byte[] from, byte[] to);

  /** Returns the last key of a range, or null if it has none. */
  byte[] lastKey(byte[] from, byte[] to);

  /** Returns a cursor that stands before the first key of a range. */
  Cursor keys(byte[] from, byte[] to);

  /** Walks keys in order. Used by one thread. */
  interface Cursor {
    /** Moves to the next key, and returns whether there is one. */
    boolean next();

    byte[] key();

    RangeSize size();
  }
}
