package io.kvorum.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads fields of a value that kube-apiserver has stored as protobuf or JSON. Pure. */
public final class KubernetesObject {
  private final Optional<KubernetesValues.Envelope> envelope;
  private final JsonElement json;

  /** Any other value, such as an encrypted one, has no fields. */
  public KubernetesObject(ByteString value) {
    envelope = KubernetesValues.envelope(value);
    json = parse(!value.isEmpty() && value.byteAt(0) == '{' ? value.toStringUtf8() : "");
  }

  private static JsonElement parse(String text) {
    try {
      return text.contains("\"apiVersion\"") ? JsonParser.parseString(text) : JsonNull.INSTANCE;
    } catch (JsonParseException other) {
      return JsonNull.INSTANCE;
    }
  }

  /** Returns the values at a path, which is given both as JSON names and as field numbers. */
  public List<String> all(String path, int... numbers) {
    if (envelope.isPresent()) {
      Stream<ByteString> found = Stream.of(envelope.get().raw());
      for (int number : numbers) {
        found = found.flatMap(message -> KubernetesValues.field(message, number));
      }
      return found.filter(bytes -> !bytes.isEmpty()).map(ByteString::toStringUtf8).toList();
    }
    Stream<JsonElement> found = Stream.of(json);
    for (String name : path.split("\\.", -1)) {
      found =
          found
              .filter(JsonElement::isJsonObject)
              .flatMap(parent -> Stream.ofNullable(parent.getAsJsonObject().get(name)))
              .flatMap(e -> e.isJsonArray() ? e.getAsJsonArray().asList().stream() : Stream.of(e));
    }
    return found.filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsString).toList();
  }

  /** Returns the only value at a path, or the empty string. */
  public String text(String path, int... numbers) {
    return String.join("", all(path, numbers));
  }

  /** Whether this is an object. A manifest that an application has stored has no UID. */
  public boolean isReadable() {
    return envelope.isPresent() || !uid().isEmpty();
  }

  String kind() {
    return envelope.isEmpty() ? text("kind") : envelope.get().kind();
  }

  public String uid() {
    return text("metadata.uid", 1, 5);
  }

  public boolean isDeleting() {
    return !all("metadata.deletionTimestamp", 1, 9).isEmpty();
  }

  /** Names an object without its data, as in "Secret shop/db, being deleted". */
  public static Optional<String> summary(ByteString value) {
    KubernetesObject object = new KubernetesObject(value);
    if (!object.isReadable()) {
      return KubernetesValues.describe(value);
    }
    String in = object.text("metadata.namespace", 1, 3);
    String name =
        object.kind() + " " + (in.isEmpty() ? "" : in + "/") + object.text("metadata.name", 1, 1);
    String state = object.isDeleting() ? ", being deleted" : "";
    return Optional.of(name.replaceAll("\\p{C}", "?") + state);
  }
}
