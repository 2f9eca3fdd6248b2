package io.kvorum.server.agent.saved;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The format of a saved file: a header, and batches of pairs that each end with a commit. The first
 * batch is a snapshot, and the others are changes.
 *
 * <p>Each record has its length, the complement of its length, its CRC-32C and its content, whose
 * first byte is its type. A reader uses the batches before the first incomplete or damaged record,
 * so it always gets a state that the cluster once had.
 */
final class SavedFormat {
  private static final byte HEADER = 1;
  private static final byte PAIR = 2;
  private static final byte COMMIT_WITHOUT_TERM = 3;
  private static final byte COMMIT = 4;
  private static final int FRAME_BYTES = 3 * Integer.BYTES;
  private static final int BUFFER_BYTES = 1 << 16;

  /** An agent ignores the files of other formats, so a new format needs only a new name. */
  private static final ByteString NAME = ByteString.copyFromUtf8("kvorum agent state 2\n");

  /** The commits of this format have no term. */
  private static final ByteString FIRST_NAME = ByteString.copyFromUtf8("kvorum agent state 1\n");

  /** The file has no complete batch with valid checksums. */
  static final class DamagedException extends IOException {}

  private SavedFormat() {}

  static void writeHeader(OutputStream out, ByteString identity) throws IOException {
    write(out, new byte[] {HEADER}, NAME.concat(identity));
  }

  static void writePair(OutputStream out, ByteString key, ByteString value) throws IOException {
    write(
        out,
        ByteBuffer.allocate(1 + Integer.BYTES).put(PAIR).putInt(key.size()).array(),
        key.concat(value));
  }

  static void writeCommit(OutputStream out, Position position, long wallMillis) throws IOException {
    ByteBuffer fields = ByteBuffer.allocate(1 + 4 * Long.BYTES).put(COMMIT);
    fields.putLong(position.revision()).putLong(position.clusterId());
    fields.putLong(wallMillis - position.age().toMillis()).putLong(position.term());
    write(out, fields.array(), ByteString.copyFromUtf8(position.historyId()));
  }

  private static void write(OutputStream out, byte[] fields, ByteString rest) throws IOException {
    CRC32C checksum = new CRC32C();
    checksum.update(fields);
    rest.asReadOnlyByteBufferList().forEach(checksum::update);
    int length = fields.length + rest.size();
    ByteBuffer frame = ByteBuffer.allocate(FRAME_BYTES).putInt(length).putInt(~length);
    out.write(frame.putInt((int) checksum.getValue()).array());
    out.write(fields);
    rest.writeTo(out);
  }

  /**
   * Replays the complete batches of a file.
   *
   * @param pairBytesMax the size above which a record counts as damaged
   * @throws IOException if the file has another identity, or no complete batch
   */
  static Position read(
      Path file, ByteString identity, int pairBytesMax, long wallMillis, PairSink sink)
      throws IOException {
    long pairs = 0;
    long committedPairs = 0;
    Optional<Position> position = Optional.empty();
    try (DataInputStream in = open(file, identity)) {
      for (var next = next(in, pairBytesMax); next.isPresent(); next = next(in, pairBytesMax)) {
        byte type = next.get().get();
        if (type == COMMIT || type == COMMIT_WITHOUT_TERM) {
          position = Optional.of(position(next.get(), wallMillis));
          committedPairs = pairs;
        } else {
          pairs++;
        }
      }
    }
    if (position.isEmpty()) {
      throw new DamagedException();
    }
    try (DataInputStream in = open(file, identity)) {
      while (committedPairs > 0) {
        ByteBuffer record =
            next(in, pairBytesMax)
                .orElseThrow(() -> new IOException("it changed while it was read"));
        if (record.get() == PAIR) {
          ByteString key = ByteString.copyFrom(record, record.getInt());
          sink.accept(key, UnsafeByteOperations.unsafeWrap(record));
          committedPairs--;
        }
      }
    }
    return position.get();
  }

  private static Position position(ByteBuffer fields, long wallMillis) {
    long revision = fields.getLong();
    long clusterId = fields.getLong();
    Duration age = Duration.ofMillis(Math.max(0, wallMillis - fields.getLong()));
    long term = fields.get(0) == COMMIT ? fields.getLong() : 0;
    return new Position(revision, clusterId, term, ByteString.copyFrom(fields).toStringUtf8(), age);
  }

  private static DataInputStream open(Path file, ByteString identity) throws IOException {
    DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(
                Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS), BUFFER_BYTES));
    try {
      ByteBuffer header = next(in, BUFFER_BYTES).orElseThrow(DamagedException::new);
      List<ByteString> known = List.of(NAME.concat(identity), FIRST_NAME.concat(identity));
      if (header.get() != HEADER || !known.contains(ByteString.copyFrom(header))) {
        throw new IOException(
            "it was written for other endpoints, credentials or prefixes, or in another format");
      }
      return in;
    } catch (IOException e) {
      in.close();
      throw e;
    }
  }

  /** Returns the content of the next record, or nothing at the end of the valid ones. */
  private static Optional<ByteBuffer> next(DataInputStream in, int bytesMax) throws IOException {
    try {
      int length = in.readInt();
      if (in.readInt() != ~length || length <= 0 || length > bytesMax) {
        return Optional.empty();
      }
      int expected = in.readInt();
      byte[] content = new byte[length];
      in.readFully(content);
      CRC32C checksum = new CRC32C();
      checksum.update(content);
      return Optional.of(ByteBuffer.wrap(content))
          .filter(record -> (int) checksum.getValue() == expected && hasItsFields(record));
    } catch (EOFException end) {
      return Optional.empty();
    }
  }

  private static boolean hasItsFields(ByteBuffer record) {
    int afterKeyLength = record.limit() - 1 - Integer.BYTES;
    return switch (record.get(0)) {
      case HEADER -> true;
      case PAIR ->
          afterKeyLength >= 0 && record.getInt(1) >= 0 && record.getInt(1) <= afterKeyLength;
      case COMMIT_WITHOUT_TERM -> record.limit() >= 1 + 3 * Long.BYTES;
      case COMMIT -> record.limit() >= 1 + 4 * Long.BYTES;
      default -> false;
    };
  }
}
