package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.StoreCorruptException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Verifies the memory-mapped files of one segment against their checksums. A mapping shows any
 * damage to its file after it was opened, so all code that passes records on verifies them here
 * first. Every mismatch is reported to the store before it is thrown. Thread-safe.
 */
final class SegmentChecksums {
  private final Path data;
  private final SideChecksum side;
  private final Consumer<StoreCorruptException> report;

  /** A mapped side file and the CRC-32C that the manifest has for it. */
  record SideChecksum(Path path, MemorySegment bytes, int crc) {}

  /**
   * @param side null for an unsealed segment, whose offset table is on the heap
   */
  SegmentChecksums(Path data, SideChecksum side, Consumer<StoreCorruptException> report) {
    this.data = data;
    this.side = side;
    this.report = report;
  }

  /** Checks the side file, which holds the keys, revisions, leases and record checksums. */
  void verifySideFile() throws StoreCorruptException {
    if (side != null && crc(side.bytes()) != side.crc()) {
      throw reported(side.path(), "checksum mismatch");
    }
  }

  void verifyRecord(OffsetTable table, MemorySegment bytes, int position)
      throws StoreCorruptException {
    long offset = table.offset(position);
    int length = table.length(position);
    if (offset + length > bytes.byteSize()
        || crc(bytes.asSlice(offset, length)) != table.crc(position)) {
      // The record may be intact, and its offset or checksum in the side file damaged.
      verifySideFile();
      throw reported(
          data,
          "checksum mismatch of the record at revision "
              + table.main(position)
              + "."
              + table.sub(position));
    }
  }

  private StoreCorruptException reported(Path file, String what) {
    StoreCorruptException damage = new StoreCorruptException(file, what);
    report.accept(damage);
    return damage;
  }

  private static int crc(MemorySegment bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.asByteBuffer());
    return (int) crc.getValue();
  }
}
