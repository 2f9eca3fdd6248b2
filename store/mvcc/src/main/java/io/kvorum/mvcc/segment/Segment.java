package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.StoreCorruptException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A contiguous part of the history as readers see it: an offset table and a read-only mapping. Sets of segments, the durable manifest and snapshots each hold a
 * reference; when the last one is given back, the owner's hook unmaps it and deletes its files.
 */
final class Segment {
  private final OffsetTable table;
  private final MemorySegment bytes;
  private final Arena arena;
  private final SegmentInfo info;
  private final SegmentChecksums checksums;
  private final Consumer<Segment> onFree;
  private final CachedPages pages;
  private final VersionTable versions;
  private final List<MappedTable> valueTables;
  private final List<MappedTable> metadataTables;
  private final AtomicInteger references = new AtomicInteger(1);
  private volatile boolean deleted;

  /**
   * @param info the durable facts, null while the segment is not sealed
   * @param onFree called once, by the thread that gives the last reference back
   */
  Segment(OffsetTable table, MemorySegment bytes, Arena arena, SegmentInfo info, SegmentChecksums checksums, Consumer<Segment> onFree) {
    this.table = table;
    this.bytes = bytes;
    this.arena = arena;
    this.info = info;
    this.checksums = checksums;
    this.onFree = onFree;
    this.pages = info == null ? null : new CachedPages(bytes);
    this.versions = table instanceof SideFile side && side.hasVersionTable() ? new VersionTable(side, bytes) : null;
    this.valueTables = table instanceof SideFile side ? List.of(side.columns()) : List.of();
    this.metadataTables = versions == null ? valueTables : List.of(valueTables.getFirst(), versions.rows());
  }

  OffsetTable table() {
    return table;
  }

  MemorySegment bytes() {
    return bytes;
  }

  SegmentInfo info() {
    return info;
  }

  boolean sealed() {
    return info != null;
  }

  long payloadBytes() {
    return table instanceof ActiveTable young ? young.payloadBytes() : info.payloadBytes();
  }

  Record record(int position) {
    return new SegmentRecord(this, position);
  }

  /** Finds a record that the index names. If it is missing, the likely cause is a damaged side file. */
  int positionOfIndexed(long main, int sub) {
    int position = table.positionOf(main, sub);
    if (position >= 0) {
      return position;
    }
    try {
      verifySideFile();
    } catch (StoreCorruptException damage) {
      throw damage.unchecked();
    }
    throw new IllegalStateException("the index names revision " + main + "." + sub + " but its segment does not hold it");
  }

  /** Null while the segment is unsealed, and if a version before 0.4.0 has sealed it. */
  VersionTable versions() {
    return versions;
  }

  /** Returns the tables on disk that a read of this part of a record uses. */
  List<MappedTable> tables(Record.Part part) {
    return part == Record.Part.VALUE ? valueTables : metadataTables;
  }

  /** An unsealed segment was written moments ago, so it counts as cached. */
  boolean isInMemory(int position, long nanoTime) {
    return pages == null || pages.contains(table.offset(position), table.length(position), nanoTime);
  }

  MemorySegment encoding(int position) {
    return bytes.asSlice(table.offset(position), table.length(position));
  }

  /** Compares one record with its checksum; a mismatch is reported to the store. */
  void verify(int position) throws StoreCorruptException {
    if (!isInMemory(position, System.nanoTime())) {
      MemoryAdvice.populate(bytes, table.offset(position), table.length(position));
    }
    verifyInMemory(position);
  }

  /** As {@link #verify}, for a record that is known to be in the page cache. */
  void verifyInMemory(int position) throws StoreCorruptException {
    checksums.verifyRecord(table, bytes, position);
  }

  /** Compares the side file, if there is one, with its checksum; a mismatch is reported to the store. */
  void verifySideFile() throws StoreCorruptException {
    checksums.verifySideFile();
  }

  /** All keys in order, each with the positions of its records. The side file is verified first: a damaged key would make live records look dead. */
  KeyCursor keys() {
    try {
      verifySideFile();
    } catch (StoreCorruptException damage) {
      throw damage.unchecked();
    }
    return table instanceof SideFile side ? side.keys() : new KeyOrder(table, bytes).keys();
  }

  Segment retain() {
    if (!tryRetain()) {
      throw new IllegalStateException("the segment was already given back");
    }
    return this;
  }

  private boolean tryRetain() {
    for (int seen = references.get(); seen > 0; seen = references.get()) {
      if (references.compareAndSet(seen, seen + 1)) {
        return true;
      }
    }
    return false;
  }

  void release() {
    int left = references.decrementAndGet();
    if (left == 0) {
      onFree.accept(this);
    } else if (left < 0) {
      throw new IllegalStateException("a segment was given back twice");
    }
  }

  /** Whether its disk space was given back. */
  boolean deleted() {
    return deleted;
  }

  /** Only from the hook. */
  void markDeleted() {
    deleted = true;
  }

  /** Ends the mapping; only from the hook. */
  void unmap() {
    arena.close();
  }
}
