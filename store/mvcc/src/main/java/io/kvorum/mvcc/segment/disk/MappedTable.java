package io.kvorum.mvcc.segment.disk;

import java.lang.foreign.MemorySegment;

/**
 * The part of a mapped file that holds a table with a row for each record. A lookup touches several
 * of its pages, so it is checked and loaded as a whole. A positive check holds as long as in {@link
 * CachedPages}.
 */
public final class MappedTable {
  private final MemorySegment file;
  private final long offset;
  private final long length;

  /** Threads share it without synchronization, because a stale value only repeats the check. */
  private int seenPeriod;

  public MappedTable(MemorySegment file, long offset, long length) {
    this.file = file;
    this.offset = offset;
    this.length = length;
  }

  public boolean isInMemory(long nanoTime) {
    int period = CachedPages.period(nanoTime);
    if (seenPeriod != period) {
      if (!file.asSlice(offset, length).isLoaded()) {
        return false;
      }
      seenPeriod = period;
    }
    return true;
  }

  /** Starts to read the table, and does not wait. */
  public void request() {
    MemoryAdvice.willNeed(file, offset, length);
  }

  /** Waits until the table is in the page cache. Returns false if it cannot be read. */
  public boolean await() {
    return MemoryAdvice.populate(file, offset, length);
  }
}
