package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;

/**
 * The saved form of an expired instance that DNS keeps. It begins with a zero byte, which no entry
 * does, and then has the end of the retention in milliseconds.
 */
record KeptEntry(Instant until, ByteString entry) {
  private static final int HEADER_BYTES = 1 + Long.BYTES;

  /** Returns nothing for a value that {@link #toBytes} has not made. */
  static Optional<KeptEntry> parse(ByteString value) {
    if (value.size() <= HEADER_BYTES || value.byteAt(0) != 0) {
      return Optional.empty();
    }
    long millis = value.substring(1, HEADER_BYTES).asReadOnlyByteBuffer().getLong();
    return Optional.of(new KeptEntry(Instant.ofEpochMilli(millis), value.substring(HEADER_BYTES)));
  }

  ByteString toBytes() {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).putLong(1, until.toEpochMilli());
    return ByteString.copyFrom(header).concat(entry);
  }
}
