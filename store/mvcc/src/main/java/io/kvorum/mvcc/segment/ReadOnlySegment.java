package io.kvorum.mvcc.segment;

import static io.kvorum.mvcc.MemoryReads.intAt;

import io.kvorum.mvcc.EncodedRecord;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.CachedPages;
import io.kvorum.mvcc.segment.disk.MemoryAdvice;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * A segment of a {@link ReadOnlyRevisionLog}: either what is left of a sealed segment's files, or
 * records in memory. A record that was damaged when the segment was opened is replaced by one with
 * an empty value. Damage that appears later is thrown.
 */
final class ReadOnlySegment {
  private final Path path;
  private final OffsetTable table;
  private final MemorySegment bytes;
  private final BitSet damaged = new BitSet();
  private final CachedPages pages;
  private volatile int visibleMax = Integer.MAX_VALUE;
  private IntFunction<byte[]> keys;
  private Optional<VersionTable> versions = Optional.empty();

  ReadOnlySegment(Path path, OffsetTable table, MemorySegment bytes) {
    this.path = path;
    this.table = table;
    this.bytes = bytes;
    this.pages = new CachedPages(bytes);
  }

  /** Verifies all records. It returns nothing if neither the side file nor its copy is intact. */
  static Optional<ReadOnlySegment> open(Path directory, SegmentInfo info, Arena arena)
      throws IOException {
    Path side = directory.resolve(info.sideName());
    for (Path file : List.of(side, FileCopies.copyOf(side))) {
      MemorySegment content = map(file, arena);
      if (content.byteSize() == info.sideBytes()
          && isReadable(content, 0, content.byteSize())
          && SegmentChecksums.crc(content.asByteBuffer()) == info.sideCrc()) {
        Path data = directory.resolve(info.dataName());
        SideFile table = new SideFile(content, file);
        ReadOnlySegment segment = new ReadOnlySegment(data, table, map(data, arena));
        segment.findDamage(table, info);
        return Optional.of(segment);
      }
    }
    return Optional.empty();
  }

  private void findDamage(SideFile side, SegmentInfo info) {
    for (int position = 0; position < table.count(); position++) {
      damaged.set(position, !isIntact(position));
    }
    if (!damaged.isEmpty()) {
      keys = side.keysByPosition();
      long length = VersionTable.bytes(table.count());
      if (side.hasVersionTable() && isReadable(bytes, info.dataBytes() - length, length)) {
        versions = Optional.of(new VersionTable(side, bytes.asSlice(0, info.dataBytes())));
      }
    }
  }

  /**
   * Opens a segment whose side file cannot be verified. It keeps each record whose offset, length
   * and checksum in that file are still right, and takes all else from the record itself.
   *
   * @param rows the number of records, or -1 to trust the side file's header
   */
  static ReadOnlySegment reconstruct(Path data, Path side, int rows, Arena arena)
      throws IOException {
    MemorySegment bytes = map(data, arena);
    ActiveTable best = new ActiveTable();
    for (Path file : List.of(side, FileCopies.copyOf(side))) {
      MemorySegment content = map(file, arena);
      boolean hasHeader = isReadable(content, 0, SideFile.HEADER_BYTES);
      long count = rows < 0 && hasHeader ? intAt(content, SideFile.AT_COUNT) : rows;
      // The header's flag says whether a column of leases comes first, but it may be damaged.
      for (long leaseBytes : new long[] {0, Long.BYTES * count}) {
        ActiveTable table = intactRows(content, SideFile.HEADER_BYTES + leaseBytes, count, bytes);
        best = table.count() > best.count() ? table : best;
      }
    }
    return new ReadOnlySegment(data, best, bytes);
  }

  private static ActiveTable intactRows(
      MemorySegment side, long columns, long count, MemorySegment bytes) {
    ActiveTable table = new ActiveTable();
    long column = Integer.BYTES * count;
    long lastMain = 0;
    int lastSub = 0;
    for (long at = columns; at < columns + column && at < side.byteSize(); at += Integer.BYTES) {
      if (!isReadable(side, at + 2 * column, Integer.BYTES)
          || !isReadable(side, at + 3 * column, Integer.BYTES)
          || !isReadable(side, at + 4 * column, Integer.BYTES)) {
        continue;
      }
      long offset = Integer.toUnsignedLong(intAt(side, at + 2 * column));
      int length = intAt(side, at + 3 * column) & Integer.MAX_VALUE;
      int crc = intAt(side, at + 4 * column);
      if (!isReadable(bytes, offset, length)
          || SegmentChecksums.crc(bytes.asSlice(offset, length).asByteBuffer()) != crc) {
        continue;
      }
      KeyValueCodec.Fields fields = KeyValueCodec.parse(bytes.asSlice(offset, length));
      long main = fields.modRevision();
      int sub = isReadable(side, at + column, Integer.BYTES) ? intAt(side, at + column) : 0;
      if (main >= lastMain && table.spans(main)) {
        // Nothing verifies a sub-revision, so only the order is certain.
        lastSub =
            Math.max(Math.min(sub, Integer.MAX_VALUE / 2), main == lastMain ? lastSub + 1 : 0);
        lastMain = main;
        table.add(main, lastSub, offset, length, fields.version() == 0, crc, fields.lease());
      }
    }
    return table;
  }

  /** A missing file is an empty one. */
  static MemorySegment map(Path file, Arena arena) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena);
    } catch (NoSuchFileException missing) {
      return MemorySegment.NULL;
    }
  }

  static boolean isReadable(MemorySegment file, long offset, long length) {
    return offset >= 0
        && length > 0
        && offset + length <= file.byteSize()
        && MemoryAdvice.populate(file, offset, length);
  }

  private boolean isIntact(int position) {
    long offset = table.offset(position);
    int length = table.length(position);
    return offset + length <= bytes.byteSize()
        && (!bytes.isMapped()
            || pages.contains(offset, length, System.nanoTime())
            || isReadable(bytes, offset, length))
        && SegmentChecksums.matches(table, bytes, position);
  }

  OffsetTable table() {
    return table;
  }

  /** Returns the number of records that are not hidden. */
  int count() {
    return Math.min(table.count(), visibleMax);
  }

  void hideAbove(long main) {
    visibleMax = Math.min(visibleMax, table.lowerBound(main + 1, 0));
  }

  KeyCursor keys() {
    return table instanceof SideFile side ? side.keys() : new KeyOrder(table, bytes).keys();
  }

  /** A damaged tombstone is no loss, because the side file has all that it says. */
  void forEachLostPut(Consumer<ReadOnlyRevisionLog.LostPut> visitor) {
    damaged.stream()
        .filter(position -> position < count() && !table.tombstone(position))
        .mapToObj(position ->
            new ReadOnlyRevisionLog.LostPut(path, record(position), version(position).isPresent()))
        .forEach(visitor);
  }

  private Optional<VersionTable.Entry> version(int position) {
    return versions.map(entries -> entries.entry(position));
  }

  Record record(int position) {
    long main = table.main(position);
    MemorySegment encoding;
    if (damaged.get(position)) {
      encoding = MemorySegment.ofArray(substitute(position, main));
    } else if (isIntact(position)) {
      encoding = bytes.asSlice(table.offset(position), table.length(position));
    } else {
      throw new StoreCorruptException(path, "revision " + main + " can no longer be read")
          .unchecked();
    }
    return new EncodedRecord(main, table.sub(position), table.tombstone(position), encoding);
  }

  private byte[] substitute(int position, long main) {
    byte[] key = keys.apply(position);
    if (table.tombstone(position)) {
      return KeyValueCodec.tombstone(key, main);
    }
    VersionTable.Entry entry = version(position).orElse(new VersionTable.Entry(main, 1));
    return KeyValueCodec.put(
        key, entry.createRevision(), main, entry.version(), new byte[0], table.lease(position));
  }
}
