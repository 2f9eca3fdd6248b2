package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.kubernetes.KubernetesFields;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.Base64;

/** Converts keys and values, which may be binary, to API responses. */
final class KeyValues {
  /** The size limit of a value that is shown alone. */
  static final int VALUE_BYTES_MAX = 256 << 10;

  /** The size limit of a value in a history or a watch. */
  static final int PREVIEW_BYTES_MAX = 4 << 10;

  /** The lowest key. As a range end it means that the range is unbounded. */
  static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private KeyValues() {}

  /** Returns printable UTF-8 as text, and anything else as base64. */
  static Responses.Bytes bytes(ByteString bytes) {
    if (KubernetesFields.isText(bytes)) {
      return new Responses.Bytes(bytes.toStringUtf8(), null);
    }
    return new Responses.Bytes(null, Base64.getEncoder().encodeToString(bytes.toByteArray()));
  }

  /** Truncates a value without splitting a UTF-8 character. */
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

  /** Returns the range end that selects all keys with this prefix. */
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

  /** Returns a key's metadata without its value. */
  static Responses.Key key(KeyValue pair, boolean sized) {
    return new Responses.Key(
        bytes(pair.getKey()),
        sized ? (long) pair.getValue().size() : null,
        pair.getVersion(),
        Long.toString(pair.getCreateRevision()),
        Long.toString(pair.getModRevision()),
        lease(pair));
  }

  static String lease(KeyValue pair) {
    return pair.getLease() == 0 ? null : Long.toHexString(pair.getLease());
  }

  /**
   * Returns a key with its value.
   *
   * @param reveal whether the caller has asked to see the value even if it is a Secret
   */
  static Responses.Pair pair(KeyValue pair, boolean reveal) {
    boolean secret = StoredObject.isSecret(pair);
    boolean shown = reveal || !secret;
    StoredObject object = StoredObject.of(pair.getValue());
    return new Responses.Pair(
        key(pair, true),
        shown ? bytes(truncate(pair.getValue(), VALUE_BYTES_MAX)) : null,
        pair.getValue().size() > VALUE_BYTES_MAX,
        secret,
        StoredObject.isObject(pair.getValue()),
        object.isDeleting(),
        object.describe().orElse(null),
        shown ? KubernetesYaml.of(object).orElse(null) : null);
  }

  /** Returns a put as an entry of a key's history. */
  static Responses.Change put(KeyValue pair) {
    return change("put", null, pair);
  }

  /** Returns a deletion as an entry of a key's history. */
  static Responses.Change delete(long revision) {
    return new Responses.Change(
        Long.toString(revision), "delete", null, null, false, null, false, null);
  }

  static Responses.Change delete(KeyValue pair) {
    String at = Long.toString(pair.getModRevision());
    return new Responses.Change(at, "delete", bytes(pair.getKey()), null, false, null, false, null);
  }

  /** Converts a watch event. */
  static Responses.Change change(Event event) {
    KeyValue pair = event.getKv();
    Responses.Bytes key = bytes(pair.getKey());
    return event.getType() == Event.EventType.PUT ? change("put", key, pair) : delete(pair);
  }

  private static Responses.Change change(String type, Responses.Bytes key, KeyValue pair) {
    boolean secret = StoredObject.isSecret(pair);
    return new Responses.Change(
        Long.toString(pair.getModRevision()),
        type,
        key,
        secret ? null : bytes(truncate(pair.getValue(), PREVIEW_BYTES_MAX)),
        pair.getValue().size() > PREVIEW_BYTES_MAX,
        (long) pair.getValue().size(),
        secret,
        StoredObject.of(pair.getValue()).describe().orElse(null));
  }
}
