package io.kvorum.mvcc.segment.disk;

import java.lang.foreign.MemorySegment;

/**
 * Tells whether a part of a mapped file is in the page cache.
 *
 * <p>The kernel's answer costs a system call, so a block of 64 KiB that was cached counts as cached
 * for about a second. If the kernel evicts it meanwhile, one read is slow but correct. For the same
 * reason, threads share this class without synchronization.
 */
public final class CachedPages {
  private static final int BLOCK_SHIFT = 16;
  private static final int PERIOD_NANOS_SHIFT = 30;

  private final MemorySegment file;

  /** For each block, the period in which it was last seen in the page cache. */
  private final int[] seen;

  public CachedPages(MemorySegment file) {
    this.file = file;
    this.seen = new int[(int) (file.byteSize() >> BLOCK_SHIFT) + 1];
  }

  /** Returns true for a range outside the file, which the checksum then rejects. */
  public boolean contains(long offset, int length, long nanoTime) {
    if (length == 0 || offset + length > file.byteSize()) {
      return true;
    }
    int period = period(nanoTime);
    int last = (int) ((offset + length - 1) >> BLOCK_SHIFT);
    for (int block = (int) (offset >> BLOCK_SHIFT); block <= last; block++) {
      if (seen[block] != period) {
        long start = (long) block << BLOCK_SHIFT;
        if (!file.asSlice(start, Math.min(1 << BLOCK_SHIFT, file.byteSize() - start)).isLoaded()) {
          return file.asSlice(offset, length).isLoaded();
        }
        seen[block] = period;
      }
    }
    return true;
  }

  /** The sign bit distinguishes every period from the zero that stands for "never". */
  static int period(long nanoTime) {
    return (int) (nanoTime >> PERIOD_NANOS_SHIFT) | Integer.MIN_VALUE;
  }
}
