package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.RevisionSet;
import io.kvorum.mvcc.StoreCorruptException;
import java.nio.file.Path;
import java.util.BitSet;

/**
 * Tracks which records of one sealed segment are dead. An instance is kept from one compaction to
 * the next, which then checks only the revisions that it removed from the index. Rewrite thread
 * only.
 */
final class SegmentLiveness {
  /** The most that a tombstone needs beside its key: two tags, a length and a revision. */
  private static final int TOMBSTONE_OVERHEAD_BYTES = 16;

  private final Segment segment;
  private final BitSet dead = new BitSet();
  private long pass = RevisionLog.Progress.UNKNOWN_PASS;
  private long deadBytes;
  private long blockedBytes;
  private long neededBytes;

  /** Creates an instance in which no record is dead yet. */
  SegmentLiveness(Segment segment) {
    this.segment = segment;
  }

  /** Whether {@link #update} can bring this instance up to date. Otherwise a new one is needed. */
  boolean continuesTo(RevisionLog.Progress progress) {
    return pass != RevisionLog.Progress.UNKNOWN_PASS
        && (pass == progress.pass() || pass + 1 == progress.pass());
  }

  /** Checks every record. The keys come from the side file, so no value is read. */
  void scanAll(RevisionLog.Liveness liveness, Runnable step) {
    OffsetTable table = segment.table();
    for (KeyCursor keys = segment.keys(); keys.next(); ) {
      byte[] key = keys.key();
      for (int i = 0; i < keys.positions(); i++) {
        int position = keys.position(i);
        if (!liveness.isLive(key, table.main(position), table.sub(position))) {
          markDead(position, key.length);
        }
      }
      step.run();
    }
    pass = liveness.progress().pass();
  }

  /** Checks the records that may have died since the last update. */
  void update(RevisionLog.Liveness liveness, RecordCheck check, Path directory, Runnable step)
      throws StoreCorruptException {
    if (pass == liveness.progress().pass()) {
      return;
    }
    RevisionSet died = liveness.progress().died();
    OffsetTable table = segment.table();
    int position = 0;
    while (position < table.count()) {
      long main = table.main(position);
      long next = died.next(main);
      if (next > main) {
        position = table.lowerBound(next, 0);
        continue;
      }
      if (!dead.get(position)) {
        // A damaged key is not in the index, so its record would look dead.
        check.read(segment, position, directory);
        byte[] key = segment.record(position).key();
        if (!liveness.isLive(key, main, table.sub(position))) {
          markDead(position, key.length);
        }
        step.run();
      }
      position++;
    }
    pass = liveness.progress().pass();
  }

  private void markDead(int position, int keyBytes) {
    OffsetTable table = segment.table();
    dead.set(position);
    deadBytes += table.length(position);
    blockedBytes += table.tombstone(position) ? 0 : keyBytes + TOMBSTONE_OVERHEAD_BYTES;
  }

  /**
   * Returns the liveness of a segment that was written without dead puts.
   *
   * @param tombstones the positions of the dead tombstones that had to be copied
   * @param source the liveness of any segment that was copied into it
   */
  static SegmentLiveness ofRewritten(Segment segment, BitSet tombstones, SegmentLiveness source) {
    SegmentLiveness result = new SegmentLiveness(segment);
    tombstones.stream().forEach(position -> result.markDead(position, 0));
    result.neededBytes = result.deadBytes;
    result.pass = source.pass;
    return result;
  }

  /** Notes that a rewrite would have to keep this many bytes of dead tombstones. */
  void needs(long tombstoneBytes) {
    neededBytes = tombstoneBytes;
  }

  Segment segment() {
    return segment;
  }

  /** The positions of the dead records. The caller does not change them. */
  BitSet dead() {
    return dead;
  }

  ReclaimPolicy.Usage usage() {
    return new ReclaimPolicy.Usage(segment.payloadBytes(), deadBytes, neededBytes, blockedBytes);
  }
}
