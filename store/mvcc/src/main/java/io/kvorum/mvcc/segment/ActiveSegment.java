package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.segment.disk.Preallocation;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * The segment that is being written: Chronicle's file for putting, our own read-only mapping of the same pages for reading at the offsets that the puts report. One
 * thread at a time appends; any thread reads what the table's count has published.
 */
final class ActiveSegment {
  private final ChronicleSegmentFile file;
  private final SegmentSize size;
  private final long number;
  private final long mapBytes;
  private final ActiveTable table = new ActiveTable();
  private final Segment segment;
  private final CRC32C crc = new CRC32C();
  private boolean mapOpen = true;

  private ActiveSegment(ChronicleSegmentFile file, SegmentSize size, long number, SegmentRepairer repairer, Consumer<Segment> onFree) throws IOException {
    this.file = file;
    this.size = size;
    this.number = number;
    Arena arena = Arena.ofShared();
    try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.READ)) {
      this.mapBytes = channel.size();
      if (mapBytes == 0) {
        throw new IOException(file.path() + " was not given its length");
      }
      MemorySegment bytes = channel.map(FileChannel.MapMode.READ_ONLY, 0, mapBytes, arena);
      this.segment = new Segment(table, bytes, arena, null, new SegmentChecksums(file.path(), null), repairer, onFree);
    }
  }

  /**
   * @param onFree called when nobody reads it any more
   * @param onFailure deletes a file that was created but cannot be mapped
   * @throws io.kvorum.mvcc.segment.disk.NoSpaceException when the disk is full; no file is left
   */
  static ActiveSegment create(Path path, long number, SegmentSize size, Preallocation allocator, SegmentRepairer repairer, Consumer<Segment> onFree, Runnable onFailure)
      throws IOException {
    ChronicleSegmentFile file = ChronicleSegmentFile.create(path, size, allocator);
    try {
      return new ActiveSegment(file, size, number, repairer, onFree);
    } catch (IOException | RuntimeException failure) {
      // While the map is open, Chronicle uses its descriptor for any later file of this name.
      file.close();
      onFailure.run();
      throw failure;
    }
  }

  boolean fits(int valueBytes, long main) {
    return file.fits(valueBytes) && table.spans(main);
  }

  void append(long main, int sub, byte[] encoded, int length, boolean tombstone, long lease) {
    long offset = file.put(main, sub, encoded, 0, length);
    table.add(main, sub, offset, length, tombstone, crc(encoded, 0, length), lease);
  }

  /** Appends as many changes as fit, at least the first, with one put into the map. Returns their number. */
  int appendSome(List<Change> changes) {
    int count = 0;
    int bytes = 0;
    while (count < changes.size() && file.tryReserve(changes.get(count).encoded().length)) {
      bytes += changes.get(count++).encoded().length;
    }
    List<Change> taken = changes.subList(0, count);
    ByteBuffer joined = ByteBuffer.allocate(bytes);
    taken.forEach(change -> joined.put(change.encoded()));
    long offset = file.putReserved(taken.getFirst().main(), taken.getFirst().sub(), joined.array(), 0, bytes);
    for (Change change : taken) {
      int length = change.encoded().length;
      table.add(change.main(), change.sub(), offset, length, change.delete(), crc(change.encoded(), 0, length), change.lease());
      offset += length;
    }
    return count;
  }

  /** Appends the records of some rows with one put into the map, which must have been sized for them. */
  void append(StreamRows rows, int from, int to, byte[] joined, int bytes) {
    long offset = file.put(rows.main(from), rows.sub(from), joined, 0, bytes);
    for (int i = from, at = 0; i < to; at += rows.length(i++)) {
      table.add(rows.main(i), rows.sub(i), offset + at, rows.length(i), rows.tombstone(i), crc(joined, at, rows.length(i)), rows.lease(i));
    }
  }

  private int crc(byte[] encoded, int offset, int length) {
    crc.reset();
    crc.update(encoded, offset, length);
    return (int) crc.getValue();
  }

  Segment segment() {
    return segment;
  }

  ActiveTable table() {
    return table;
  }

  ChronicleSegmentFile file() {
    return file;
  }

  SegmentSize size() {
    return size;
  }

  long number() {
    return number;
  }

  long payloadBytes() {
    return table.payloadBytes();
  }

  /** Length of Chronicle's file. */
  long mapBytes() {
    return mapBytes;
  }

  /** Last byte in use: nothing of Chronicle's lies behind the last record. */
  long usedBytes() {
    int last = table.count() - 1;
    long end = 0;
    for (int i = 0; i <= last; i++) {
      end = Math.max(end, table.offset(i) + table.length(i));
    }
    return end;
  }

  /** Compares each record with what Chronicle's own look-up gives; nothing once the map is closed (a second try to seal). */
  void compareWithChronicle() {
    if (!mapOpen) {
      return;
    }
    int i = file.firstMismatch(table, segment.bytes());
    if (i >= 0) {
      throw new IllegalStateException("Chronicle reads another record at revision " + table.main(i) + "." + table.sub(i));
    }
  }

  /** No more puts. */
  void closeMap() {
    if (mapOpen) {
      mapOpen = false;
      file.close();
    }
  }
}
