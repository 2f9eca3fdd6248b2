package io.kvorum.mvcc.segment;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Decides which dead records a rewrite leaves out: every dead put, and every dead tombstone unless
 * the newest older record of its key that stays on disk is a put. Without that tombstone, the key
 * would exist again when the index is next built from the files.
 */
final class DroppableRecords {
  private DroppableRecords() {}

  /** A segment with the positions that are about to be left out of it. */
  record Part(SegmentLiveness liveness, BitSet dropped) {
    Segment segment() {
      return liveness.segment();
    }

    /** Only a segment that keeps dead records can hold a record that a dead tombstone must hide. */
    private boolean keepsDeadRecords() {
      return liveness.dead().cardinality() > dropped.cardinality();
    }
  }

  private record Older(Part part, KeySeeker keys) {}

  /**
   * Returns the records to drop from one segment.
   *
   * @param older all the segments before it, oldest first
   */
  static Part of(SegmentLiveness liveness, List<Part> older, Runnable step) {
    BitSet dropped = (BitSet) liveness.dead().clone();
    OffsetTable table = liveness.segment().table();
    if (dropped.stream().noneMatch(table::tombstone)) {
      return new Part(liveness, dropped);
    }
    List<Older> newestFirst = new ArrayList<>();
    for (Part part : older.reversed()) {
      if (part.keepsDeadRecords()) {
        newestFirst.add(new Older(part, new KeySeeker((SideFile) part.segment().table())));
      }
    }
    for (KeyCursor keys = liveness.segment().keys(); !newestFirst.isEmpty() && keys.next(); ) {
      int tombstone = firstDeadTombstone(keys, table, dropped);
      if (tombstone >= 0 && endsWithPut(keys.key(), newestFirst)) {
        dropped.clear(tombstone);
      }
      step.run();
    }
    return new Part(liveness, dropped);
  }

  private static int firstDeadTombstone(KeyCursor key, OffsetTable table, BitSet dead) {
    for (int i = 0; i < key.positions(); i++) {
      int position = key.position(i);
      if (table.tombstone(position) && dead.get(position)) {
        return position;
      }
    }
    return -1;
  }

  private static boolean endsWithPut(byte[] key, List<Older> newestFirst) {
    for (Older older : newestFirst) {
      KeyCursor found = older.keys().seek(key);
      for (int i = found == null ? -1 : found.positions() - 1; i >= 0; i--) {
        int position = found.position(i);
        if (!older.part().dropped().get(position)) {
          return !older.part().segment().table().tombstone(position);
        }
      }
    }
    return false;
  }
}
