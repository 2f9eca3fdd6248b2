package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.server.config.ArgumentBytes;
import java.util.Comparator;

/**
 * The keys that are mirrored.
 *
 * @param from first one
 * @param to as in a range request; one zero byte: no end
 */
record Span(ByteString from, ByteString to) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  /** All keys that begin so; all keys for the empty text. */
  static Span prefix(String prefix) {
    ByteString from = ByteString.copyFrom(ArgumentBytes.of(prefix));
    ByteString to = ByteString.copyFrom(KeySpan.ofPrefix(from.toByteArray()).rangeEnd());
    return new Span(from.isEmpty() ? ZERO : from, to);
  }

  boolean contains(ByteString key) {
    return ORDER.compare(key, from) >= 0 && (to.equals(ZERO) || ORDER.compare(key, to) < 0);
  }

  /** The smallest key behind one. */
  static ByteString after(ByteString key) {
    return key.concat(ZERO);
  }
}
