package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** The header and the rows of a {@link RecordStream}: everything except the encoded records. */
final class StreamRows {
  private final ByteBuffer bytes;

  StreamRows(byte[] bytes) {
    this.bytes = ByteBuffer.wrap(bytes);
  }

  /** Returns the rows that the stream of a local segment begins with. */
  static StreamRows of(Segment segment) throws StoreCorruptException {
    segment.verifySideFile();
    ByteBuffer rows = ByteBuffer.allocate(length(segment.info()));
    new RecordStream(segment).read(0, rows);
    return new StreamRows(rows.array());
  }

  /** Returns the length of the header and the rows of a segment's stream. */
  static int length(SegmentInfo info) {
    return Math.toIntExact(
        RecordStream.HEADER_BYTES + (long) RecordStream.ROW_BYTES * info.count());
  }

  /** Checks enough to allocate by these rows before the checksum of the whole stream is known. */
  void requireMatch(SegmentInfo info, Path origin) throws IOException {
    if (bytes.getLong(0) != RecordStream.MAGIC) {
      throw new StoreCorruptException(origin, "not a records stream");
    }
    long payloadBytes = 0;
    for (int i = 0; i < count(); i++) {
      payloadBytes += length(i);
    }
    if (count() < 1 || payloadBytes != info.payloadBytes()) {
      throw new StoreCorruptException(origin, "its rows contradict the received manifest");
    }
  }

  /** Returns the position of the first record above a main revision, or the number of records. */
  int firstAbove(long main) {
    int position = 0;
    while (position < count() && main(position) <= main) {
      position++;
    }
    return position;
  }

  /** Returns the size of a segment file that holds exactly the records from a position on. */
  SegmentSize segmentSize(int from) {
    long chunks = 0;
    for (int i = from; i < count(); i++) {
      chunks += ChunkBudget.chunksOf(length(i));
    }
    return SegmentSize.exact(chunks, count() - from);
  }

  byte[] bytes() {
    return bytes.array();
  }

  int format() {
    return bytes.getInt(Long.BYTES);
  }

  int count() {
    return (bytes.capacity() - RecordStream.HEADER_BYTES) / RecordStream.ROW_BYTES;
  }

  long main(int position) {
    return bytes.getLong(row(position));
  }

  long lease(int position) {
    return bytes.getLong(row(position) + 8);
  }

  int sub(int position) {
    return bytes.getInt(row(position) + 16);
  }

  int length(int position) {
    return bytes.getInt(row(position) + 20) & Integer.MAX_VALUE;
  }

  boolean tombstone(int position) {
    return bytes.getInt(row(position) + 20) < 0;
  }

  int crc(int position) {
    return bytes.getInt(row(position) + 24);
  }

  private static int row(int position) {
    return RecordStream.HEADER_BYTES + RecordStream.ROW_BYTES * position;
  }
}
