package io.kvorum.server.gateway;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.IOException;
import java.io.StringReader;
import java.util.Base64;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Refuses the requests that etcd refuses and that protobuf's {@code JsonFormat} would guess at. It
 * would read {@code "key": 1234} as base64, use the last of two equal fields, unwrap a list of one
 * value, and accept text that is not JSON. It also has no limit on the nesting of unknown fields.
 */
final class StrictJson {
  private static final int DEPTH_MAX = 100;

  /** The limits keep a few bytes from standing for a number that fills the heap. */
  private static final Pattern NUMBER =
      Pattern.compile("-?[0-9]{1,40}(\\.[0-9]{1,40})?([eE][-+]?[0-9]{1,2})?");

  private final JsonReader reader;
  private int depth;

  private StrictJson(String json) {
    reader = new JsonReader(new StringReader(json));
    reader.setStrictness(Strictness.STRICT);
  }

  /** Checks the first value of a text as a message of this type. */
  static void check(String json, Descriptor type) throws InvalidProtocolBufferException {
    StrictJson check = new StrictJson(json);
    try {
      if (check.reader.peek() != JsonToken.BEGIN_OBJECT) {
        throw new InvalidProtocolBufferException("the request must be a JSON object");
      }
      check.object(Optional.of(type));
    } catch (InvalidProtocolBufferException refused) {
      throw refused;
    } catch (IOException malformed) {
      // Gson's message gives advice on its own API.
      throw check.refusal("malformed or incomplete JSON");
    }
  }

  private void object(Optional<Descriptor> type) throws IOException {
    enter();
    reader.beginObject();
    Set<FieldDescriptor> seen = new HashSet<>();
    while (reader.hasNext()) {
      String name = reader.nextName();
      Optional<FieldDescriptor> field = type.flatMap(known -> field(known, name));
      if (field.isPresent() && !seen.add(field.get())) {
        throw refusal("duplicate field");
      }
      if (field.isEmpty() || reader.peek() == JsonToken.NULL) {
        anyValue();
      } else if (!field.get().isRepeated()) {
        value(field.get());
      } else if (reader.peek() == JsonToken.BEGIN_ARRAY) {
        array(field);
      } else {
        throw refusal("expected a list");
      }
    }
    reader.endObject();
    depth--;
  }

  private static Optional<FieldDescriptor> field(Descriptor type, String name) {
    return type.getFields().stream()
        .filter(field -> field.getName().equals(name) || field.getJsonName().equals(name))
        .findFirst();
  }

  private void array(Optional<FieldDescriptor> field) throws IOException {
    enter();
    reader.beginArray();
    while (reader.hasNext()) {
      if (field.isPresent()) {
        value(field.get());
      } else {
        anyValue();
      }
    }
    reader.endArray();
    depth--;
  }

  private void anyValue() throws IOException {
    switch (reader.peek()) {
      case BEGIN_OBJECT -> object(Optional.empty());
      case BEGIN_ARRAY -> array(Optional.empty());
      case STRING -> {
        // Skipping would not refuse control characters.
        String _ = reader.nextString();
      }
      default -> reader.skipValue();
    }
  }

  private void value(FieldDescriptor field) throws IOException {
    FieldDescriptor.JavaType type = field.getJavaType();
    JsonToken token = reader.peek();
    if (type == FieldDescriptor.JavaType.MESSAGE && token == JsonToken.BEGIN_OBJECT) {
      object(Optional.of(field.getMessageType()));
    } else if (type == FieldDescriptor.JavaType.BOOLEAN && token == JsonToken.BOOLEAN) {
      reader.skipValue();
    } else if (!isScalarOf(type, token)) {
      throw refusal(
          "invalid value for a field of type " + field.getType().name().toLowerCase(Locale.ROOT));
    }
  }

  private boolean isScalarOf(FieldDescriptor.JavaType type, JsonToken token) throws IOException {
    if (token != JsonToken.STRING && token != JsonToken.NUMBER) {
      return false;
    }
    boolean quoted = token == JsonToken.STRING;
    String text = reader.nextString();
    return switch (type) {
      case STRING -> quoted;
      case BYTE_STRING -> quoted && isBase64(text);
      case INT, LONG, FLOAT, DOUBLE -> NUMBER.matcher(text).matches();
      case ENUM -> quoted || isInt32(text);
      case BOOLEAN, MESSAGE -> false;
    };
  }

  private static boolean isBase64(String text) {
    try {
      Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
      return true;
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  /** JsonFormat would take any other number for an unknown name, and ignore it. */
  private static boolean isInt32(String number) {
    double value = Double.parseDouble(number);
    return NUMBER.matcher(number).matches() && value == (int) value;
  }

  private void enter() throws InvalidProtocolBufferException {
    if (++depth > DEPTH_MAX) {
      throw new InvalidProtocolBufferException(
          "the request is nested more than " + DEPTH_MAX + " levels deep");
    }
  }

  private InvalidProtocolBufferException refusal(String problem) {
    return new InvalidProtocolBufferException(
        "%s at %.200s".formatted(problem, reader.getPreviousPath()));
  }
}
