package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.RepairSupport;
import io.kvorum.mvcc.RepairSupport.Fetched;
import io.kvorum.mvcc.RepairSupport.Wanted;
import io.kvorum.mvcc.segment.disk.MemoryAdvice;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * One attempt to repair the records of a segment whose side file is intact.
 *
 * <ol>
 *   <li>A deleted file is written again from the mapping, and a short one is extended with zeros.
 *   <li>All records are compared with their checksums.
 *   <li>Damaged tombstones are encoded again from the side file. Other damaged records are fetched
 *       from the other members, in batches of 4 MiB or 4,096 records.
 *   <li>Each record is written to its old place, so all views of the segment see it at once. Intact
 *       records are not touched, so a crash at any point leaves no more damage than before.
 * </ol>
 */
final class RecordRepair {
  private static final int BATCH_BYTES = 4 << 20;
  private static final int BATCH_RECORDS = 4_096;

  private final Segment segment;
  private final OffsetTable table;
  private final RepairSupport support;

  /**
   * What an attempt has achieved.
   *
   * @param written the positions of the records that were written again
   * @param missing the positions of the records that nobody could supply
   * @param gone whether one of those is {@linkplain Fetched#gone gone}
   * @param failure why they are missing
   */
  record Result(BitSet written, long fetchedBytes, BitSet missing, boolean gone, String failure) {}

  RecordRepair(Segment segment, RepairSupport support) {
    this.segment = segment;
    this.table = segment.table();
    this.support = support;
  }

  Result run() throws IOException {
    Path path = segment.path();
    if (segment.sealed() && !CheckedFiles.exists(path)) {
      writeFromMapping(path);
    }
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      setLength(path, segment.bytes().byteSize());
      BitSet missing = segment.damagedRecords();
      BitSet written = (BitSet) missing.clone();
      encodeTombstones(file, missing);
      long fetchedBytes = 0;
      boolean gone = false;
      String failure = "";
      for (int next = missing.nextSetBit(0); next >= 0 && !support.isStopping(); ) {
        Map<Wanted, Integer> batch = new LinkedHashMap<>();
        for (long bytes = 0;
            next >= 0 && bytes < BATCH_BYTES && batch.size() < BATCH_RECORDS;
            next = missing.nextSetBit(next + 1)) {
          batch.put(
              new Wanted(table.main(next), table.sub(next), table.length(next), table.crc(next)),
              next);
          bytes += table.length(next);
        }
        Fetched fetched = support.fetch(List.copyOf(batch.keySet()));
        for (Map.Entry<Wanted, byte[]> record : fetched.encodings().entrySet()) {
          int position = batch.get(record.getKey());
          write(file, table.offset(position), record.getValue());
          missing.clear(position);
          fetchedBytes += record.getValue().length;
        }
        gone |= fetched.gone();
        failure = fetched.encodings().size() < batch.size() ? fetched.failure() : failure;
      }
      file.force(true);
      written.andNot(missing);
      return new Result(written, fetchedBytes, missing, gone, failure);
    }
  }

  /** Writes the version table of a segment with intact records again, if it has a bad entry. */
  void restoreVersionTable() throws IOException {
    if (segment.hasIntactVersionTable()) {
      return;
    }
    long length = VersionTable.bytes(table.count());
    long start = segment.bytes().byteSize() - length;
    try (FileChannel file = PrivateFiles.open(segment.path())) {
      clearUnreadablePages(file, start, length);
      VersionTable.write(segment, segment.path(), start);
      file.force(true);
    }
  }

  /** The lost part of a short file then reads as zeros, instead of causing a page fault. */
  static void setLength(Path existing, long bytes) throws IOException {
    // This makes a hole, which needs no free space.
    try (RandomAccessFile file = new RandomAccessFile(existing.toFile(), "rw")) {
      if (file.length() != bytes) {
        file.setLength(bytes);
      }
    }
  }

  private void writeFromMapping(Path path) throws IOException {
    try (FileChannel file = PrivateFiles.open(path)) {
      for (ByteBuffer bytes = segment.bytes().asByteBuffer(); bytes.hasRemaining(); ) {
        file.write(bytes);
      }
    }
    ManifestFile.syncDirectory(path.getParent());
  }

  /** A substitute tombstone exists on no other member, and most others have been compacted. */
  private void encodeTombstones(FileChannel file, BitSet missing) throws IOException {
    if (!(table instanceof SideFile side) || missing.stream().noneMatch(table::tombstone)) {
      return;
    }
    IntFunction<byte[]> keys = side.keysByPosition();
    for (int position : missing.stream().filter(table::tombstone).toArray()) {
      byte[] encoded = KeyValueCodec.tombstone(keys.apply(position), table.main(position));
      if (SegmentChecksums.crc(ByteBuffer.wrap(encoded)) == table.crc(position)) {
        write(file, table.offset(position), encoded);
        missing.clear(position);
      }
    }
  }

  private void write(FileChannel file, long offset, byte[] bytes) throws IOException {
    clearUnreadablePages(file, offset, bytes.length);
    writeFully(file, offset, ByteBuffer.wrap(bytes));
  }

  /** The kernel reads a page before it changes a part of it, but not before it replaces it. */
  private void clearUnreadablePages(FileChannel file, long offset, long length) throws IOException {
    int page = MemoryAdvice.PAGE_BYTES;
    for (long at = offset & -page; at < offset + length; at += page) {
      if (!MemoryAdvice.populate(segment.bytes(), at, 1)
          && !SegmentChecksums.isReadable(segment.path(), at, 1)) {
        int bytes = (int) Math.min(page, segment.bytes().byteSize() - at);
        writeFully(file, at, ByteBuffer.allocate(bytes));
      }
    }
  }

  private static void writeFully(FileChannel file, long offset, ByteBuffer bytes)
      throws IOException {
    while (bytes.hasRemaining()) {
      file.write(bytes, offset + bytes.position());
    }
  }
}
