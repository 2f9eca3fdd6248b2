package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.server.config.ArgumentBytes;

/** The keys that a command's arguments select, as etcd's API wants them. */
public record KeyRange(ByteString key, ByteString end) {
  /** As a key it is the lowest one; as the end of a range it means "no end". */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  /**
   * Interprets the arguments as etcdctl does.
   *
   * @param end null if it was not given
   * @throws IllegalArgumentException if more than one end of the range is given
   */
  public static KeyRange of(String key, String end, boolean prefix, boolean fromKey) {
    if (prefix && fromKey) {
      throw new IllegalArgumentException("--prefix cannot be combined with --from-key");
    }
    ByteString first = ByteString.copyFrom(ArgumentBytes.of(key));
    if (!prefix && !fromKey) {
      return new KeyRange(
          first, end == null ? ByteString.EMPTY : ByteString.copyFrom(ArgumentBytes.of(end)));
    }
    if (end != null) {
      throw new IllegalArgumentException(
          "RANGE_END cannot be combined with " + (prefix ? "--prefix" : "--from-key"));
    }
    if (first.isEmpty()) {
      return new KeyRange(ZERO, ZERO);
    }
    return new KeyRange(
        first,
        prefix ? ByteString.copyFrom(KeySpan.ofPrefix(first.toByteArray()).rangeEnd()) : ZERO);
  }

  public static KeyRange prefix(String prefix) {
    return of(prefix, null, true, false);
  }

  public boolean contains(ByteString other) {
    return KeySpan.ofRequest(key.toByteArray(), end.toByteArray()).contains(other.toByteArray());
  }

  /** Returns the smallest key after this one. */
  public static ByteString after(ByteString key) {
    return key.concat(ZERO);
  }
}
