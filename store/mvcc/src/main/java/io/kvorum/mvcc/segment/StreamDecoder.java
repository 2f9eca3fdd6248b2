package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Rebuilds one segment from its {@link RecordStream} while the bytes arrive. It checks the checksum
 * of each record and of the whole stream, and takes the segment's name from the sender's manifest.
 * It holds the rows and one map entry on the heap. Not thread-safe.
 */
final class StreamDecoder implements AutoCloseable {
  /** Skips no record. */
  static final long KEEP_ALL = Long.MIN_VALUE;

  /** Small records share a map entry up to this size, because a put costs more than their bytes. */
  private static final int ENTRY_BYTES_MAX = 32 << 10;

  /** Creates the file for the records, once their size is known. */
  @FunctionalInterface
  interface Allocator {
    ActiveSegment create(SegmentSize size) throws IOException;
  }

  private final SegmentFiles files;
  private final SegmentInfo info;
  private final Path origin;
  private final long skippedRevision;
  private final Allocator allocator;
  private final ByteBuffer head;
  private final StreamRows rows;
  private final CRC32C crc = new CRC32C();
  private Optional<ActiveSegment> target = Optional.empty();
  private ByteBuffer records = ByteBuffer.allocate(ENTRY_BYTES_MAX);
  private int position;
  private long receivedBytes;
  private long bytesToSkip;

  /**
   * Prepares for the stream that the sender's manifest describes.
   *
   * @param origin the file that errors name
   * @param skippedRevision records up to this main revision are not stored
   */
  StreamDecoder(
      SegmentFiles files,
      SegmentInfo info,
      Path origin,
      long skippedRevision,
      Allocator allocator) {
    this.files = files;
    this.info = info;
    this.origin = origin;
    this.skippedRevision = skippedRevision;
    this.allocator = allocator;
    this.head = ByteBuffer.allocate(StreamRows.length(info));
    this.rows = new StreamRows(head.array());
  }

  /** Consumes the next bytes of the stream. The last ones complete its verification. */
  void write(ByteBuffer data) throws IOException {
    receivedBytes += data.remaining();
    if (receivedBytes > info.streamBytes()) {
      throw new StoreCorruptException(origin, "is longer than the received manifest says");
    }
    if (head.hasRemaining() && fill(head, data)) {
      beginRecords();
    }
    int skipped = (int) Math.min(bytesToSkip, data.remaining());
    crc.update(data.slice(data.position(), skipped));
    data.position(data.position() + skipped);
    bytesToSkip -= skipped;
    if (target.isPresent()) {
      append(data, target.get());
    }
    if (isComplete()) {
      verify();
    }
  }

  private void beginRecords() throws IOException {
    rows.requireMatch(info, origin);
    crc.update(head.array());
    position = skippedRevision == KEEP_ALL ? 0 : rows.firstAbove(skippedRevision);
    bytesToSkip = IntStream.range(0, position).mapToLong(rows::length).sum();
    if (position < rows.count()) {
      target = Optional.of(allocator.create(rows.segmentSize(position)));
    }
  }

  private void append(ByteBuffer data, ActiveSegment segment) throws StoreCorruptException {
    while (position < rows.count()) {
      int end = position + 1;
      int length = rows.length(position);
      while (end < rows.count() && rows.length(end) <= ENTRY_BYTES_MAX - length) {
        length += rows.length(end++);
      }
      if (length > records.capacity()) {
        records = ByteBuffer.allocate(length);
      }
      if (!fill(records.limit(length), data)) {
        return;
      }
      crc.update(records.array(), 0, length);
      int stored = segment.table().count();
      segment.append(rows, position, end, records.array(), length);
      for (; position < end; position++) {
        if (segment.table().crc(stored++) != rows.crc(position)) {
          throw new StoreCorruptException(origin, "checksum mismatch of record " + position);
        }
      }
      records.clear();
    }
  }

  /** Moves as many bytes as fit, and returns whether the target is full. */
  private static boolean fill(ByteBuffer target, ByteBuffer source) {
    int step = Math.min(target.remaining(), source.remaining());
    source.get(target.array(), target.arrayOffset() + target.position(), step);
    return !target.position(target.position() + step).hasRemaining();
  }

  private void verify() throws IOException {
    if ((int) crc.getValue() != info.streamCrc()) {
      throw new StoreCorruptException(origin, "checksum mismatch");
    }
    if (rows.format() > RecordStream.FORMAT) {
      throw new NewerFormatException(origin, rows.format(), RecordStream.FORMAT);
    }
  }

  boolean isComplete() {
    return receivedBytes == info.streamBytes();
  }

  /** Whether every record of a complete stream is stored. */
  boolean isWhole() {
    return target.isPresent() && target.get().table().count() == rows.count();
  }

  StreamRows rows() {
    return rows;
  }

  /** Makes the stored records of a complete stream durable. The caller releases the segment. */
  Optional<Segment> seal() throws IOException {
    if (target.isEmpty()) {
      return Optional.empty();
    }
    RecordStream.Identity sent =
        new RecordStream.Identity(info.content(), info.streamBytes(), info.streamCrc());
    return Optional.of(
        isWhole() ? files.sealReceived(target.get(), sent) : files.seal(target.get(), () -> {}));
  }

  /** Deletes the file unless it was sealed. */
  @Override
  public void close() {
    target.ifPresent(files::discard);
    target = Optional.empty();
  }
}
