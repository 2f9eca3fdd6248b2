package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.CachedPages;
import io.kvorum.mvcc.segment.disk.MappedTable;
import io.kvorum.mvcc.segment.disk.MemoryAdvice;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;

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
  private final SegmentRepairer repairer;
  private final Consumer<Segment> onFree;
  private final CachedPages pages;
  private final VersionTable versions;
  private final List<MappedTable> valueTables;
  private final List<MappedTable> metadataTables;
  private final AtomicInteger references = new AtomicInteger(1);
  private volatile boolean deleted;

  /** It takes eight bytes for each record, so it is made only when a record is damaged. */
  private volatile IntFunction<byte[]> keysByPosition;

  /**
   * @param info the durable facts, null while the segment is not sealed
   * @param onFree called once, by the thread that gives the last reference back
   */
  Segment(OffsetTable table, MemorySegment bytes, Arena arena, SegmentInfo info, SegmentChecksums checksums, SegmentRepairer repairer, Consumer<Segment> onFree) {
    this.table = table;
    this.bytes = bytes;
    this.arena = arena;
    this.info = info;
    this.checksums = checksums;
    this.repairer = repairer;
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

  /** The file with the records. */
  Path path() {
    return checksums.data();
  }

  SegmentChecksums checksums() {
    return checksums;
  }

  SegmentRepairer repairer() {
    return repairer;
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

  /** Finds a record that the index names. A damaged row either hides it, or is out of order with its neighbours. */
  int positionOfIndexed(long main, int sub) throws StoreCorruptException {
    loadRows();
    int position = table.positionOf(main, sub);
    if (position < 0 || table instanceof SideFile side && !side.isInOrder(position)) {
      verifySideFile();
      // A repair may have ended since the first search.
      position = table.positionOf(main, sub);
    }
    if (position < 0) {
      throw new IllegalStateException("the index names revision " + main + "." + sub + " but its segment does not hold it");
    }
    return position;
  }

  /** A read error in a mapping is a fatal signal, but loading the pages first returns it as an error. */
  private void loadRows() throws StoreCorruptException {
    if (sealed() && !valueTables.getFirst().isInMemory(System.nanoTime()) && !valueTables.getFirst().await()) {
      verifySideFile();
    }
  }

  /** Returns the first position at or above a revision. The rows on both sides of it are verified, so the search has skipped no record. */
  int lowerBound(long main, int sub) throws StoreCorruptException {
    loadRows();
    int position = table.lowerBound(main, sub);
    if (position > 0 && position % SideFile.GROUP_ROWS == 0 || position == table.count()) {
      verifyRows(position - 1);
    }
    if (position < table.count()) {
      verifyRows(position);
    }
    return position;
  }

  /** Verifies the group of {@link SideFile#GROUP_ROWS} rows that has this position. */
  void verifyRows(int position) throws StoreCorruptException {
    if (table instanceof SideFile side) {
      loadRows();
      if (!side.isGroupIntact(position)) {
        throw reported(new StoreCorruptException(path().resolveSibling(info.sideName()), "checksum mismatch"));
      }
    }
  }

  /** Returns null if the record has no intact entry in a version table. */
  VersionTable.Entry versionEntry(int position) {
    if (versions == null) {
      return null;
    }
    long offset = versions.offset(position);
    int length = (int) VersionTable.bytes(1);
    return pages.contains(offset, length, System.nanoTime()) || MemoryAdvice.populate(bytes, offset, length) ? versions.entry(position) : null;
  }

  /** Returns the key of a record from the side file, which was just verified. */
  byte[] keyInSideFile(int position) {
    if (keysByPosition == null) {
      keysByPosition = ((SideFile) table).keysByPosition();
    }
    return keysByPosition.apply(position);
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

  /** Compares one record with its checksum. This method and the following ones report damage for repair before they throw it. */
  void verify(int position) throws StoreCorruptException {
    try {
      if (!isInMemory(position, System.nanoTime()) && !MemoryAdvice.populate(bytes, table.offset(position), table.length(position))) {
        throw checksums.damagedRecord(table, position, "failed read");
      }
    } catch (StoreCorruptException damage) {
      throw reported(damage);
    }
    verifyInMemory(position);
  }

  /** As {@link #verify}, for a record that is known to be in the page cache. */
  void verifyInMemory(int position) throws StoreCorruptException {
    try {
      checksums.verifyRecord(table, bytes, position);
    } catch (StoreCorruptException damage) {
      throw reported(damage);
    }
  }

  /** Compares the side file, if there is one, with its checksum. */
  void verifySideFile() throws StoreCorruptException {
    try {
      checksums.verifySideFile();
    } catch (StoreCorruptException damage) {
      throw reported(damage);
    }
  }

  /** Verifies all of a sealed segment except its records. */
  void verifyFiles() throws IOException {
    try {
      checksums.verifySideFileOnDisk();
      SegmentChecksums.verifyLength(path(), info.dataBytes());
      if (!hasIntactVersionTable()) {
        throw new StoreCorruptException(path(), "checksum mismatch in the version table");
      }
    } catch (StoreCorruptException damage) {
      throw reported(damage);
    }
  }

  StoreCorruptException reported(StoreCorruptException damage) {
    repairer.found(this, damage);
    return damage;
  }

  /** Returns the positions of all records that cannot be read or do not match their checksums. The side file must be intact. */
  BitSet damagedRecords() {
    int count = table.count();
    boolean readable = sealed() && MemoryAdvice.populate(bytes, 0, bytes.byteSize());
    BitSet damaged = new BitSet();
    for (int i = 0; i < count; i++) {
      boolean intact = (readable || MemoryAdvice.populate(bytes, table.offset(i), table.length(i))) && SegmentChecksums.matches(table, bytes, i);
      damaged.set(i, !intact);
    }
    return damaged;
  }

  boolean hasIntactVersionTable() {
    return versions == null || versions.rows().await() && versions.isIntact();
  }

  /** Whether the file with the records is complete and undamaged. The side file must be intact. */
  boolean isIntact() throws IOException {
    return CheckedFiles.attributes(path()).filter(file -> file.size() == bytes.byteSize()).isPresent() && hasIntactVersionTable() && damagedRecords().isEmpty();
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

  boolean hasOneReference() {
    return references.get() == 1;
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
