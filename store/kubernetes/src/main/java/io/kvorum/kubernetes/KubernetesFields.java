package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Decodes an object in Kubernetes' protobuf format to maps and lists, much as kubectl would. Fields
 * that the schema does not know appear under their numbers. Pure.
 */
public final class KubernetesFields {
  /** How deep fields without a schema are searched for nested messages. */
  private static final int UNKNOWN_DEPTH_MAX = 8;

  private static final Pattern UNPRINTABLE =
      Pattern.compile("[\\p{Cc}\\u202a-\\u202e\\u2066-\\u2069&&[^\t\n]]");

  private KubernetesFields() {}

  /** Decodes the content of an envelope. Returns empty if it is damaged. */
  static Optional<Map<String, Object>> of(String apiVersion, String kind, ByteString raw) {
    Map<String, Object> object = new LinkedHashMap<>();
    object.put("apiVersion", apiVersion);
    object.put("kind", kind);
    try {
      object.putAll(fields(DynamicMessage.parseFrom(Schemas.of(apiVersion, kind), raw)));
      return Optional.of(object);
    } catch (InvalidProtocolBufferException | DateTimeException | ArithmeticException damaged) {
      return Optional.empty();
    }
  }

  /** The library's generated parsers come from a protoc with a known denial of service. */
  private static Object get(Message message, String field) {
    return message.getField(message.getDescriptorForType().findFieldByName(field));
  }

  private static Map<String, Object> fields(Message message) {
    Map<String, Object> fields = new LinkedHashMap<>();
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof Message embedded && field.getJsonName().equals("inline")) {
            fields.putAll(fields(embedded));
            return;
          }
          Object shown = field.isRepeated() ? repeated(field, (List<?>) value) : single(value);
          // Kubernetes also encodes the strings and times that are not set.
          if (!shown.equals("")) {
            fields.put(field.getName(), shown);
          }
        });
    fields.putAll(unknown(message.getUnknownFields(), 0));
    return fields;
  }

  private static Object repeated(FieldDescriptor field, List<?> values) {
    if (!field.isMapField()) {
      return values.stream().map(KubernetesFields::single).toList();
    }
    Map<String, Object> map = new TreeMap<>();
    for (Object entry : values) {
      map.put(get((Message) entry, "key").toString(), single(get((Message) entry, "value")));
    }
    return map;
  }

  private static Object single(Object value) {
    if (value instanceof Message message) {
      return message(message);
    }
    return value instanceof ByteString bytes ? base64(bytes) : value;
  }

  /** Some types have a JSON form of their own. */
  private static Object message(Message message) {
    if (!message.getDescriptorForType().getFullName().startsWith("k8s.io.apimachinery.")) {
      return fields(message);
    }
    return switch (message.getDescriptorForType().getName()) {
      case "Time", "MicroTime" ->
          message.getAllFields().isEmpty()
              ? ""
              : Instant.ofEpochSecond(
                      (Long) get(message, "seconds"), (Integer) get(message, "nanos"))
                  .toString();
      case "Duration" -> Duration.ofNanos((Long) get(message, "duration")).toString();
      case "Quantity" -> get(message, "string");
      case "IntOrString" -> get(message, (Long) get(message, "type") == 0 ? "intVal" : "strVal");
      case "RawExtension" -> textOrBase64((ByteString) get(message, "raw"));
      // The list of a manager's fields would bury the object.
      case "FieldsV1" -> "(" + message.getSerializedSize() + " bytes, not shown)";
      default -> fields(message);
    };
  }

  private static Map<String, Object> unknown(UnknownFieldSet set, int depth) {
    Map<String, Object> fields = new LinkedHashMap<>();
    set.asMap()
        .forEach((number, field) -> {
          List<Object> values = new ArrayList<>(field.getVarintList());
          values.addAll(field.getFixed32List());
          values.addAll(field.getFixed64List());
          field.getLengthDelimitedList().stream()
              .filter(bytes -> !bytes.isEmpty())
              .forEach(bytes -> values.add(guess(bytes, depth)));
          if (!values.isEmpty()) {
            fields.put("field " + number, values.size() == 1 ? values.get(0) : values);
          }
        });
    return fields;
  }

  /** Without a schema, these bytes may be text, a message or binary data. */
  private static Object guess(ByteString bytes, int depth) {
    // A message whose first field has the number 1 begins with a line feed.
    boolean text = isText(bytes) && bytes.byteAt(0) != '\n';
    if (text || depth == UNKNOWN_DEPTH_MAX) {
      return textOrBase64(bytes);
    }
    try {
      return unknown(UnknownFieldSet.parseFrom(bytes), depth + 1);
    } catch (InvalidProtocolBufferException binary) {
      return textOrBase64(bytes);
    }
  }

  private static String textOrBase64(ByteString bytes) {
    return isText(bytes) ? bytes.toStringUtf8() : base64(bytes);
  }

  /** Whether this is UTF-8 without control characters or those that change the text direction. */
  public static boolean isText(ByteString bytes) {
    return bytes.isValidUtf8() && !UNPRINTABLE.matcher(bytes.toStringUtf8()).find();
  }

  private static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }
}
