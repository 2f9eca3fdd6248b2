package io.kvorum.mvcc.index;

import io.kvorum.mvcc.RangeSize;

/**
 * A node of the tree, with the sums of its subtree. All leaves are at one depth.
 *
 * <p>The writer changes the sums while views read them. It raises {@code newest} first, and readers check it last.
 */
abstract sealed class Node permits StoredLeaf, Inner {
  private volatile long newest;
  private volatile long storedBytes;
  private volatile long liveBytes;
  private volatile long live;

  /** Keys in the subtree, whether they are live or deleted. */
  abstract long keys();

  /** The length of all separators in the subtree. */
  long separatorBytes() {
    return 0;
  }

  /** Live keys in the subtree. */
  final long live() {
    return live;
  }

  /** Bytes of the newest records of those keys. */
  final long liveBytes() {
    return liveBytes;
  }

  /** Bytes of all records that the subtree names. */
  final long storedBytes() {
    return storedBytes;
  }

  /** Highest main revision in the subtree. */
  final long newest() {
    return newest;
  }

  /** Returns the size of the subtree at a revision, or null if it has changed since. */
  final RangeSize sizeAt(long revision) {
    long keys = live;
    long bytes = liveBytes;
    long stored = storedBytes;
    return newest <= revision ? new RangeSize(keys, bytes, stored - bytes) : null;
  }

  /** Changes the sums for a change at a main revision. Only the writer calls it. */
  final void add(long liveDelta, long liveBytesDelta, long storedDelta, long main) {
    newest = Math.max(newest, main);
    storedBytes = storedBytes + storedDelta;
    liveBytes = liveBytes + liveBytesDelta;
    live = live + liveDelta;
  }
}
