package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import io.kvorum.mvcc.segment.disk.SpaceWatch;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The disk space for rewrites. The files that a rewrite has replaced are deleted after the next
 * checkpoint, so on a nearly full disk one rewrite waits for the space that the previous one frees.
 * Rewrite thread only.
 */
final class RewriteSpace {
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final SpaceWatch space;
  private final long fileBytes;
  private final LongSupplier nanoTime;
  private final List<Segment> replaced = new ArrayList<>();

  /** Creates the bookkeeping for a volume whose segment files have {@code fileBytes}. */
  RewriteSpace(SpaceWatch space, long fileBytes, LongSupplier nanoTime) {
    this.space = space;
    this.fileBytes = fileBytes;
    this.nanoTime = nanoTime;
  }

  /** Returns the maximum size of a merged segment: one file size, or less on a nearly full disk. */
  long joinedBytesMax() {
    return Math.min(fileBytes, space.measure() / 4);
  }

  /** Whether a merge, which frees nothing, leaves the reserve untouched. */
  boolean hasSpare(long bytes) {
    return space.measure() - bytes >= space.reserveBytes();
  }

  void replaced(Segment segment) {
    replaced.removeIf(Segment::deleted);
    replaced.add(segment);
  }

  /**
   * Waits until a file of this size fits, with room left for a checkpoint and the WAL.
   *
   * @throws NoSpaceException if it does not fit although the replaced files are gone, or after 10 s
   */
  void require(long bytes, Runnable step) throws NoSpaceException {
    long needed = bytes + Math.min(fileBytes, space.reserveBytes() / 4);
    awaitDeletions(() -> space.measure() >= needed, step);
    long free = space.measure();
    if (free < needed) {
      throw new NoSpaceException(
          "No space left on device: rewriting a segment needs %d free bytes and the volume has %d;"
                  .formatted(needed, free)
              + " delete more keys and compact again, or enlarge the volume");
    }
  }

  /** On a nearly full disk, waits for the freed space, so that the alarm can be disarmed next. */
  void settle(DiskSpace.Keys live, Runnable step) {
    if (space.reserveBytes() > 0) {
      long tombstoneBytes = live.tombstoneBytes(live.count());
      awaitDeletions(() -> (space.measure() - tombstoneBytes) / 2 >= space.reserveBytes(), step);
    }
  }

  private void awaitDeletions(BooleanSupplier enough, Runnable step) {
    long began = nanoTime.getAsLong();
    while (!replaced.stream().allMatch(Segment::deleted)
        && !enough.getAsBoolean()
        && nanoTime.getAsLong() - began < WAIT_NANOS_MAX) {
      step.run();
      LockSupport.parkNanos(POLL_NANOS);
    }
  }
}
