package io.kvorum.server.audit;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * The members of one JSON object, in order. Clients' keys and texts are cut when they are added, so
 * an event never keeps a large request in memory. Empty texts, keys and ids are left out.
 */
final class Fields {
  static final int KEY_BYTES_MAX = 1_024;
  static final int TEXT_CHARACTERS_MAX = 1_024;
  private static final int TEXTS_MAX = 32;

  /** Estimates of the heap that an object and a member take beside their content. */
  private static final int OBJECT_BYTES = 96;

  private static final int FIELD_BYTES = 64;

  private sealed interface Field {}

  private record Text(String name, String value) implements Field {}

  private record Count(String name, long value) implements Field {}

  private record Flag(String name, boolean value) implements Field {}

  private record Key(String name, ByteString value) implements Field {}

  private record Texts(String name, List<String> values) implements Field {}

  private record Nested(String name, Fields value) implements Field {}

  private final List<Field> fields = new ArrayList<>();
  private long heapBytes = OBJECT_BYTES;

  Fields text(String name, String value) {
    if (value.isEmpty()) {
      return this;
    }
    String kept = cut(value);
    add(new Text(name, kept), 2L * kept.length());
    return kept.length() < value.length() ? flag(name + "_truncated", true) : this;
  }

  Fields texts(String name, List<String> values) {
    List<String> kept = values.stream().limit(TEXTS_MAX).map(Fields::cut).toList();
    long bytes = kept.stream().mapToLong(value -> FIELD_BYTES + 2L * value.length()).sum();
    add(new Texts(name, kept), bytes);
    return kept.equals(values) ? this : flag(name + "_truncated", true);
  }

  Fields key(String name, ByteString value) {
    if (value.isEmpty()) {
      return this;
    }
    if (value.size() <= KEY_BYTES_MAX) {
      return add(new Key(name, value), value.size());
    }
    ByteString start = ByteString.copyFrom(value.substring(0, KEY_BYTES_MAX).toByteArray());
    return add(new Key(name, start), KEY_BYTES_MAX).flag(name + "_truncated", true);
  }

  /** Adds the id of a lease or member in hexadecimal, as etcdctl prints it. */
  Fields id(String name, long value) {
    return value == 0 ? this : text(name, Long.toHexString(value));
  }

  Fields number(String name, long value) {
    return add(new Count(name, value), 0);
  }

  Fields flag(String name, boolean value) {
    return add(new Flag(name, value), 0);
  }

  /** Adds an object, which must not change afterwards. */
  Fields object(String name, Fields value) {
    return value.fields.isEmpty() ? this : add(new Nested(name, value), value.heapBytes);
  }

  long heapBytes() {
    return heapBytes;
  }

  /** Writes the members into an object that the caller has begun. */
  void writeTo(JsonWriter out) throws IOException {
    for (Field field : fields) {
      switch (field) {
        case Text(String name, String value) -> out.name(name).value(value);
        case Count(String name, long value) -> out.name(name).value(value);
        case Flag(String name, boolean value) -> out.name(name).value(value);
        case Key(String name, ByteString value) when value.isValidUtf8() ->
            out.name(name).value(value.toStringUtf8());
        case Key(String name, ByteString value) ->
            out.name(name + "_base64")
                .value(Base64.getEncoder().encodeToString(value.toByteArray()));
        case Texts(String name, List<String> values) -> {
          out.name(name).beginArray();
          for (String value : values) {
            out.value(value);
          }
          out.endArray();
        }
        case Nested(String name, Fields value) -> {
          value.writeTo(out.name(name).beginObject());
          out.endObject();
        }
      }
    }
  }

  private Fields add(Field field, long contentBytes) {
    fields.add(field);
    heapBytes += FIELD_BYTES + contentBytes;
    return this;
  }

  private static String cut(String text) {
    if (text.length() <= TEXT_CHARACTERS_MAX) {
      return text;
    }
    boolean splitsPair = Character.isHighSurrogate(text.charAt(TEXT_CHARACTERS_MAX - 1));
    return text.substring(0, TEXT_CHARACTERS_MAX - (splitsPair ? 1 : 0));
  }
}
