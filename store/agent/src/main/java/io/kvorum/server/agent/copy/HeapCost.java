package io.kvorum.server.agent.copy;

import io.kvorum.mvcc.Change;

/**
 * Estimates the heap usage of key-value pairs, in bytes. The estimates include object overhead,
 * which dominates for small pairs.
 */
final class HeapCost {
  /** The overhead of a change: the object, its two arrays and its slot in a list. */
  private static final int OBJECTS = 160;

  /** The overhead of a key in the store's index, without the key's bytes. */
  private static final int INDEXED = 64;

  private HeapCost() {}

  /** Returns the heap usage of a pair that waits to be written to the copy. */
  static long read(Change pair) {
    return (long) OBJECTS + pair.key().length + pair.encoded().length;
  }

  /**
   * Returns the heap usage of one response's events, which exist in three forms at once: encoded,
   * decoded and as changes.
   */
  static long events(long encodedBytes, long count) {
    return 3 * encodedBytes + 2L * OBJECTS * count;
  }

  /** Returns how much a written change grows the index. The result is negative for a deletion. */
  static long indexed(Change change) {
    long key = (long) INDEXED + change.key().length;
    return change.delete() ? -key : change.version() == 1 ? key : 0;
  }

  /** Returns the size of the index for the initial listing. */
  static long indexed(Base base) {
    return base.pairs().stream().mapToLong(pair -> INDEXED + pair.key().length).sum();
  }
}
