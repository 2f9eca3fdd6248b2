package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.Base64;

/** Keys and values, which may hold anything, in a form that a page can show. */
final class Contents {
  /** Bytes of a value that is looked at by itself. */
  static final int WHOLE = 256 << 10;

  /** Bytes of a value among many. */
  static final int GLANCE = 4 << 10;

  /** The lowest key, and as the end of a range: no end. */
  static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private Contents() {}

  /** As text when it is some, else as base64. */
  static Shown.Bytes bytes(ByteString bytes) {
    if (bytes.isValidUtf8()) {
      String text = bytes.toStringUtf8();
      if (text.codePoints().allMatch(Contents::isShown)) {
        return new Shown.Bytes(text, null);
      }
    }
    return new Shown.Bytes(null, Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  /** No control characters, and none that turn the direction of writing for what is beside them. */
  private static boolean isShown(int character) {
    boolean turns =
        character >= 0x202A && character <= 0x202E || character >= 0x2066 && character <= 0x2069;
    return character == '\t' || character == '\n' || !Character.isISOControl(character) && !turns;
  }

  /** The beginning of a value, without half a character at its end. */
  static ByteString cut(ByteString value, int limit) {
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
  static ByteString behind(ByteString prefix) {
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
  static Shown.Key key(KeyValue pair, boolean sized) {
    return new Shown.Key(
        bytes(pair.getKey()),
        sized ? (long) pair.getValue().size() : null,
        pair.getVersion(),
        Long.toString(pair.getCreateRevision()),
        Long.toString(pair.getModRevision()),
        pair.getLease() == 0 ? null : Long.toHexString(pair.getLease()));
  }

  /** A key with its value. */
  static Shown.Pair pair(KeyValue pair) {
    return new Shown.Pair(
        key(pair, true), bytes(cut(pair.getValue(), WHOLE)), pair.getValue().size() > WHOLE);
  }

  /** A write in the history of its key. */
  static Shown.Change put(KeyValue pair) {
    return change("put", null, pair);
  }

  /** A deletion in the history of its key. */
  static Shown.Change delete(long revision) {
    return new Shown.Change(Long.toString(revision), "delete", null, null, false, null);
  }

  /** What a watch tells. */
  static Shown.Change change(Event event) {
    KeyValue pair = event.getKv();
    Shown.Bytes key = bytes(pair.getKey());
    return event.getType() == Event.EventType.PUT
        ? change("put", key, pair)
        : new Shown.Change(Long.toString(pair.getModRevision()), "delete", key, null, false, null);
  }

  private static Shown.Change change(String type, Shown.Bytes key, KeyValue pair) {
    return new Shown.Change(
        Long.toString(pair.getModRevision()),
        type,
        key,
        bytes(cut(pair.getValue(), GLANCE)),
        pair.getValue().size() > GLANCE,
        (long) pair.getValue().size());
  }
}
