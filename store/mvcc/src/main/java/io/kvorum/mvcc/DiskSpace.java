package io.kvorum.mvcc;

/**
 * The free space on a store's volume, and how much of it must stay free.
 *
 * @param freeBytes as the file system reported them at most 100 ms ago, or 2 s if ample
 * @param workBytes reserved for the next files, a checkpoint and a rewrite
 * @param keys the live keys, for each of which a tombstone is reserved
 */
public record DiskSpace(long freeBytes, long workBytes, Keys keys) {
  /** For a store that has no disk. */
  public static final DiskSpace UNLIMITED = new DiskSpace(Long.MAX_VALUE, 0, Keys.NONE);

  /**
   * The size of the live keys.
   *
   * @param bytes the sum of their lengths
   * @param longestBytes at least the length of the longest one
   */
  public record Keys(long count, long bytes, int longestBytes) {
    public static final Keys NONE = new Keys(0, 0, 0);

    /**
     * The disk space of a tombstone without its key. Both the segment and the side file hold the
     * key.
     */
    private static final int OVERHEAD_BYTES = 120;

    /** An upper bound of the disk space that the tombstones of any {@code deleted} keys take. */
    public long tombstoneBytes(long deleted) {
      long most = Math.min(deleted, count);
      return most * OVERHEAD_BYTES + 2 * Math.min(bytes, most * longestBytes);
    }

    /** How many tombstones certainly fit into this much disk space. */
    public long tombstonesIn(long diskBytes) {
      return diskBytes / (OVERHEAD_BYTES + 2L * longestBytes);
    }
  }

  /** The space that deleting every key would take. */
  public long tombstoneBytes() {
    return keys.tombstoneBytes(keys.count());
  }

  /** Below this much free space, writes that add data are refused. */
  public long reserveBytes() {
    return workBytes + tombstoneBytes();
  }

  /** The free space above the reserve; negative when the reserve is in use. */
  public long headroomBytes() {
    return freeBytes - reserveBytes();
  }
}
