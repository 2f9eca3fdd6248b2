package io.kvorum.server.migrate;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The records of one file of etcd's WAL. docs/internals/etcd-conversion.md describes the format.
 *
 * <p>An unreadable record is a torn write only if it is in the last file, and if the file is empty
 * from a sector boundary inside that record to its end. etcd also drops a record that has data
 * after it, but that data may be acknowledged writes, so this reader refuses the file.
 */
final class EtcdWalFile {
  static final int METADATA = 1;
  static final int ENTRY = 2;
  static final int HARD_STATE = 3;
  static final int CHECKSUM = 4;
  static final int SNAPSHOT = 5;

  private static final int FRAME_BYTES = 8;
  private static final int SECTOR_BYTES = 512;
  private static final int WINDOW_BYTES = 256 << 10;
  private static final int RECORD_BYTES_MAX = 1 << 30;
  private static final int LENGTH_BITS = 56;

  /** The type, the checksum and the length of the data take at most this many bytes. */
  private static final int RECORD_HEADER_BYTES = 14;

  private static final int TYPE_TAG = 1 << 3;
  private static final int CHECKSUM_TAG = 2 << 3;
  private static final int DATA_TAG = 3 << 3 | 2;
  private static final int CASTAGNOLI = 0x82F63B78;

  /** A record that begins at {@code offset}. The next one begins at {@code end}. */
  record Frame(long offset, long end, long type, int checksum, ByteString data) {}

  /** Receives the records of a file in order. */
  @FunctionalInterface
  interface Sink {
    void accept(Frame frame) throws IOException;
  }

  private final Path path;
  private final FileChannel channel;
  private final long size;
  private ByteBuffer window = ByteBuffer.allocate(0);
  private long windowOffset;

  /** The caller closes the channel. */
  EtcdWalFile(Path path, FileChannel channel) throws IOException {
    this.path = path;
    this.channel = channel;
    this.size = channel.size();
  }

  /**
   * Verifies all records, and passes on those after the leading checksum record.
   *
   * @param previous the checksum at the end of the previous file, if there is one
   * @param last whether this is the newest file, which may end with a torn write
   * @return the checksum at the end of this file
   */
  int scan(Optional<Integer> previous, boolean last, Sink sink) throws IOException {
    // This comes first, so that what a running etcd appends meanwhile does not look like damage.
    long written = endOfData();
    Frame first =
        frameAt(0)
            .filter(frame -> frame.type() == CHECKSUM && frame.data().isEmpty())
            .orElseThrow(() -> damaged(0, "the file does not begin with a checksum record"));
    if (previous.isPresent() && previous.get() != first.checksum()) {
      throw damaged(0, "the file does not continue the previous one");
    }
    CRC32C running = continuing(first.checksum());
    Frame newest = first;
    for (var next = frameAt(first.end()); next.isPresent(); next = frameAt(newest.end())) {
      running.update(next.get().data().toByteArray());
      if ((int) running.getValue() != next.get().checksum()) {
        break;
      }
      newest = next.get();
      sink.accept(newest);
    }
    if (written > newest.end() && !(last && isTorn(newest.end(), written))) {
      throw damaged(newest.end(), "a record is unreadable or has a wrong checksum");
    }
    window = ByteBuffer.allocate(0);
    return newest.checksum();
  }

  /** Reads only the metadata, which follows the checksum at the beginning of each file. */
  long memberId() throws IOException {
    Frame metadata =
        frameAt(frameAt(0).map(Frame::end).orElse(0L))
            .orElseThrow(() -> damaged(0, "the file does not name its member"));
    return ProtoFields.parse(metadata.data()).number(1);
  }

  /** Returns the record at an offset, or nothing if there is no well-formed one. */
  Optional<Frame> frameAt(long offset) throws IOException {
    if (offset + FRAME_BYTES > size) {
      return Optional.empty();
    }
    long length = lengthAt(offset);
    long end = offset + FRAME_BYTES + length + padding(length);
    if (length <= 0 || end > size) {
      return Optional.empty();
    }
    try {
      byte[] bytes = read(offset + FRAME_BYTES, (int) length);
      ProtoFields record = ProtoFields.parse(UnsafeByteOperations.unsafeWrap(bytes));
      return Optional.of(
          new Frame(offset, end, record.number(1), (int) record.number(2), record.bytes(3)));
    } catch (InvalidProtocolBufferException malformed) {
      return Optional.empty();
    }
  }

  RefusedFileException damaged(long offset, String reason) {
    return new RefusedFileException(
        "the WAL file " + path + " is damaged at byte " + offset + ": " + reason);
  }

  /** Returns the length of a record, or -1 if its frame is not one that etcd writes. */
  private long lengthAt(long offset) throws IOException {
    long word = ByteBuffer.wrap(read(offset, FRAME_BYTES)).order(ByteOrder.LITTLE_ENDIAN).getLong();
    long length = word & ((1L << LENGTH_BITS) - 1);
    long flags = padding(length) == 0 ? 0 : 0x80 | padding(length);
    return word >>> LENGTH_BITS == flags && length <= RECORD_BYTES_MAX ? length : -1;
  }

  private static long padding(long length) {
    return -length & (FRAME_BYTES - 1);
  }

  /** Returns the offset after the last byte that is not zero. */
  private long endOfData() throws IOException {
    for (long end = size; end > 0; end -= WINDOW_BYTES) {
      long start = Math.max(0, end - WINDOW_BYTES);
      byte[] bytes = read(start, (int) (end - start));
      for (int i = bytes.length - 1; i >= 0; i--) {
        if (bytes[i] != 0) {
          return start + i + 1;
        }
      }
    }
    return 0;
  }

  private boolean isTorn(long offset, long written) throws IOException {
    long start = offset + FRAME_BYTES;
    if (start > size) {
      return true;
    }
    long length = lengthAt(offset);
    long intact = Math.min(size, Math.ceilDiv(written, SECTOR_BYTES) * SECTOR_BYTES);
    boolean cut = intact < start + length || size < start + length + padding(length);
    return length > 0
        && cut
        && (intact - start < RECORD_HEADER_BYTES || recordedLength(start) == length);
  }

  /** A record repeats its length, which tells a damaged frame from a record that was cut off. */
  private long recordedLength(long start) throws IOException {
    CodedInputStream header = CodedInputStream.newInstance(read(start, RECORD_HEADER_BYTES));
    try {
      int tag = header.readTag();
      for (; tag == TYPE_TAG || tag == CHECKSUM_TAG; tag = header.readTag()) {
        header.skipField(tag);
      }
      return tag == DATA_TAG ? header.readUInt64() + header.getTotalBytesRead() : -1;
    } catch (InvalidProtocolBufferException malformed) {
      return -1;
    }
  }

  private byte[] read(long offset, int length) throws IOException {
    if (offset < windowOffset || offset + length > windowOffset + window.capacity()) {
      window = ByteBuffer.allocate((int) Math.min(Math.max(length, WINDOW_BYTES), size - offset));
      windowOffset = offset;
      while (window.hasRemaining()) {
        if (channel.read(window, offset + window.position()) < 0) {
          throw new EOFException(path + " became shorter while it was read");
        }
      }
    }
    byte[] bytes = new byte[length];
    window.get((int) (offset - windowOffset), bytes);
    return bytes;
  }

  /**
   * Returns a CRC whose value is {@code checksum}. The JDK cannot set a value, so this runs the CRC
   * backwards to find the four bytes that produce it.
   */
  private static CRC32C continuing(int checksum) {
    int register = ~checksum;
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      register = register < 0 ? (register ^ CASTAGNOLI) << 1 | 1 : register << 1;
    }
    CRC32C crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(Integer.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(~register)
            .array());
    return crc;
  }
}
