package io.kvorum.mvcc.segment;

import static io.kvorum.mvcc.MemoryReads.intAt;
import static io.kvorum.mvcc.MemoryReads.longAt;

import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.segment.disk.MappedTable;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The create revision and version of each record, at the end of a sealed segment's file. With it, a
 * put and a range with {@code keys_only} need not read the values.
 *
 * <p>An entry has 16 bytes, little endian: the create revision, the version and a checksum. The
 * checksum also covers the record's revision, lease and CRC-32C. The table only repeats what the
 * records say, so a reader that meets a bad entry falls back to the record.
 */
final class VersionTable {
  private static final int ENTRY_BYTES = 16;
  private static final int AT_VERSION = 8;
  private static final int AT_CHECKSUM = 12;
  private static final int BUFFER_BYTES = 64 << 10;

  /** An odd constant whose multiples spread each input bit over the higher bits. */
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  record Entry(long createRevision, long version) {}

  private final OffsetTable table;
  private final MemorySegment file;
  private final long start;

  VersionTable(OffsetTable table, MemorySegment file) {
    this.table = table;
    this.file = file;
    this.start = file.byteSize() - bytes(table.count());
  }

  static long bytes(long records) {
    return ENTRY_BYTES * records;
  }

  MappedTable rows() {
    return new MappedTable(file, start, bytes(table.count()));
  }

  long offset(int position) {
    return start + bytes(position);
  }

  /** Whether all entries match their checksums. The table must be in the page cache. */
  boolean isIntact() {
    for (int position = 0; position < table.count(); position++) {
      long at = offset(position);
      Entry entry = new Entry(longAt(file, at), intAt(file, at + AT_VERSION));
      if (intAt(file, at + AT_CHECKSUM) != checksum(table, position, entry)) {
        return false;
      }
    }
    return true;
  }

  /** Returns null if the entry is damaged, or if the version has more than 31 bits. */
  Entry entry(int position) {
    long at = offset(position);
    Entry entry = new Entry(longAt(file, at), intAt(file, at + AT_VERSION));
    return entry.version() >= 0 && intAt(file, at + AT_CHECKSUM) == checksum(table, position, entry)
        ? entry
        : null;
  }

  /**
   * Writes the table of a segment whose records were verified, and does not fsync it.
   *
   * @param offset the end of the last record in the file
   * @return the end of the table
   */
  static long write(Segment segment, Path file, long offset) throws IOException {
    OffsetTable table = segment.table();
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.position(offset);
      for (int position = 0; position < table.count(); position++) {
        KeyValueCodec.Fields fields = KeyValueCodec.parse(segment.encoding(position));
        int version = fields.version() == (int) fields.version() ? (int) fields.version() : -1;
        Entry entry = new Entry(fields.createRevision(), version);
        buffer.putLong(entry.createRevision()).putInt(version);
        buffer.putInt(checksum(table, position, entry));
        if (!buffer.hasRemaining() || position == table.count() - 1) {
          buffer.flip();
          while (buffer.hasRemaining()) {
            channel.write(buffer);
          }
          buffer.clear();
        }
      }
      return channel.position();
    } catch (IOException e) {
      throw NoSpaceException.from(e);
    }
  }

  private static int checksum(OffsetTable table, int position, Entry entry) {
    long sum = mix(MULTIPLIER, table.main(position));
    sum = mix(sum, table.crc(position));
    sum = mix(sum, table.lease(position));
    sum = mix(sum, entry.createRevision());
    return (int) (mix(sum, entry.version()) * MULTIPLIER >>> Integer.SIZE);
  }

  private static long mix(long sum, long number) {
    long product = (sum ^ number) * MULTIPLIER;
    return product ^ (product >>> Integer.SIZE);
  }
}
