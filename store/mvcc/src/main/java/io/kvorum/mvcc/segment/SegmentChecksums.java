package io.kvorum.mvcc.segment;

import io.kvorum.files.FileErrors;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.MemoryAdvice;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Verifies the memory-mapped files of one segment against their checksums. A mapping shows any
 * damage to its file after it was opened, so all code that passes records on verifies them here
 * first. Thread-safe.
 */
final class SegmentChecksums {
  static final String UNREADABLE = "read error, or the file is too short";

  private final SideChecksum side;
  private volatile Path data;

  /** A mapped side file and the CRC-32C that the manifest has for it. */
  record SideChecksum(Path path, MemorySegment bytes, int crc) {}

  /**
   * @param side null for an unsealed segment, whose offset table is on the heap
   */
  SegmentChecksums(Path data, SideChecksum side) {
    this.data = data;
    this.side = side;
  }

  Path data() {
    return data;
  }

  /** Sealing renames the file, while older views still read the unsealed segment. */
  void renamed(Path newData) {
    data = newData;
  }

  /** Checks the side file, which holds the keys, revisions, leases and record checksums. */
  void verifySideFile() throws StoreCorruptException {
    if (side == null) {
      return;
    }
    if (!MemoryAdvice.populate(side.bytes(), 0, side.bytes().byteSize())) {
      throw new StoreCorruptException(side.path(), UNREADABLE);
    }
    if (crc(side.bytes().asByteBuffer()) != side.crc()) {
      throw new StoreCorruptException(side.path(), "checksum mismatch");
    }
  }

  /** Also checks that the file still exists, which its mapping does not show. */
  void verifySideFileOnDisk() throws IOException {
    if (side != null) {
      verifyLength(side.path(), side.bytes().byteSize());
      verifySideFile();
    }
  }

  static void verifyLength(Path file, long expected) throws IOException {
    long length;
    try {
      length = Files.size(file);
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      throw new StoreCorruptException(
          file,
          FileErrors.isAbsence(failure)
              ? "the manifest names this file and it is missing"
              : UNREADABLE);
    }
    if (length != expected) {
      throw new StoreCorruptException(
          file, "is " + length + " bytes long, the manifest says " + expected);
    }
  }

  /**
   * Returns false only if a read proves that the bytes are lost. Loading a mapping also fails for
   * lack of memory.
   */
  static boolean isReadable(Path file, long offset, long length) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(MemoryAdvice.PAGE_BYTES);
    try (FileChannel channel = FileChannel.open(file)) {
      for (long at = offset; at < offset + length; at += page.position()) {
        if (channel.read(page.clear(), at) < 0) {
          return false;
        }
      }
      return true;
    } catch (IOException failure) {
      FileErrors.requireDamage(failure);
      return false;
    }
  }

  /** Returns whether a record that is in the page cache matches its checksum. */
  static boolean matches(OffsetTable table, MemorySegment bytes, int position) {
    long offset = table.offset(position);
    int length = table.length(position);
    return offset + length <= bytes.byteSize()
        && crc(bytes.asSlice(offset, length).asByteBuffer()) == table.crc(position);
  }

  void verifyRecord(OffsetTable table, MemorySegment bytes, int position)
      throws StoreCorruptException {
    if (!matches(table, bytes, position)) {
      throw damagedRecord(table, position, "checksum mismatch");
    }
    if (table.length(position) == 0) {
      // A zeroed row describes an empty record with the right checksum.
      verifySideFile();
    }
  }

  /** The record may be intact, and its offset or checksum in the side file damaged. */
  StoreCorruptException damagedRecord(OffsetTable table, int position, String what)
      throws StoreCorruptException {
    verifySideFile();
    return new StoreCorruptException(
        data,
        what + " of the record at revision " + table.main(position) + "." + table.sub(position));
  }

  static int crc(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
