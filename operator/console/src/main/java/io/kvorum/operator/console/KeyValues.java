package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.Base64;

/** Keys and values, which may hold anything, in a form that a page can show. */
final class KeyValues {
  /** Bytes of a value that is looked at by itself. */
  static final int VALUE_BYTES_MAX = 256 << 10;

  /** Bytes of a value among many. */
  static final int PREVIEW_BYTES_MAX = 4 << 10;

  /** The lowest key, and as the end of a range: no end. */
  static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private KeyValues() {}

  /** As text when it is some, else as base64. */
  static Responses.Bytes bytes(ByteString bytes) {
    if (bytes.isValidUtf8()) {
      String text = bytes.toStringUtf8();
      if (text.codePoints().allMatch(KeyValues::isPrintable)) {
        return new Responses.Bytes(text, null);
      }
    }
    return new Responses.Bytes(null, Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  /** No control characters, and none that turn the direction of writing for what is beside them. */
  private static boolean isPrintable(int character) {
    boolean bidiControl =
        character >= 0x202A && character <= 0x202E || character >= 0x2066 && character <= 0x2069;
    return character == '\t'
        || character == '\n'
        || !Character.isISOControl(character) && !bidiControl;
  }

  /** The beginning of a value, without half a character at its end. */
  static ByteString truncate(ByteString value, int limit) {
    if (value.size() <= limit) {
      return value;
    }
    int end = limit;
    while (end > limit - 4 && (value.byteAt(end) & 0xC0) == 0x80) {
      end--;
    }
    return value.substring(0, end);
  }

  /** The end of a range that has all keys with this prefix. */
  static ByteString prefixEnd(ByteString prefix) {
    for (int last = prefix.size() - 1; last >= 0; last--) {
      if (prefix.byteAt(last) != (byte) 0xFF) {
        byte[] next = prefix.substring(0, last + 1).toByteArray();
        next[last]++;
        return ByteString.copyFrom(next);
      }
    }
    return ALL;
  }

  /** All but the value. */
  static Responses.Key key(KeyValue pair, boolean sized) {
    return new Responses.Key(
        bytes(pair.getKey()),
        sized ? (long) pair.getValue().size() : null,
        pair.getVersion(),
        Long.toString(pair.getCreateRevision()),
        Long.toString(pair.getModRevision()),
        pair.getLease() == 0 ? null : Long.toHexString(pair.getLease()));
  }

  /** A key with its value. */
  static Responses.Pair pair(KeyValue pair) {
    return new Responses.Pair(
        key(pair, true),
        bytes(truncate(pair.getValue(), VALUE_BYTES_MAX)),
        pair.getValue().size() > VALUE_BYTES_MAX);
  }

  /** A write in the history of its key. */
  static Responses.Change put(KeyValue pair) {
    return change("put", null, pair);
  }

  /** A deletion in the history of its key. */
  static Responses.Change delete(long revision) {
    return new Responses.Change(Long.toString(revision), "delete", null, null, false, null);
  }

  /** What a watch tells. */
  static Responses.Change change(Event event) {
    KeyValue pair = event.getKv();
    Responses.Bytes key = bytes(pair.getKey());
    return event.getType() == Event.EventType.PUT
        ? change("put", key, pair)
        : new Responses.Change(
            Long.toString(pair.getModRevision()), "delete", key, null, false, null);
  }

  private static Responses.Change change(String type, Responses.Bytes key, KeyValue pair) {
    return new Responses.Change(
        Long.toString(pair.getModRevision()),
        type,
        key,
        bytes(truncate(pair.getValue(), PREVIEW_BYTES_MAX)),
        pair.getValue().size() > PREVIEW_BYTES_MAX,
        (long) pair.getValue().size());
  }
}
