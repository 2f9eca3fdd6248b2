package io.kvorum.client.registration;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.ServiceEntry;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Edits the values of entries. Go's resolver takes almost any JSON object under a service's prefix
 * for an instance, so the values that are not entries begin with a word that makes them invalid
 * JSON.
 */
final class EntryValues {
  /**
   * Is put and deleted again when an instance leaves whose entry has already expired. Consumers
   * that keep expired instances see these events, and drop the instance.
   */
  static final ByteString TOMBSTONE = ByteString.copyFromUtf8("kvorum-removed");

  private static final ByteString DRAINED = ByteString.copyFromUtf8("kvorum-drained ");
  private static final String WEIGHT = "weight";

  private EntryValues() {}

  /** Returns the value of the key that holds a drained entry. */
  static ByteString hide(ByteString entry) {
    return DRAINED.concat(entry);
  }

  /** Reverses {@link #hide}, and leaves any other value as it is. */
  static ByteString reveal(ByteString value) {
    return value.startsWith(DRAINED) ? value.substring(DRAINED.size()) : value;
  }

  static Optional<ServiceEntry> parse(ByteString value) {
    return value.size() > EntryLimits.VALUE_BYTES_MAX
        ? Optional.empty()
        : ServiceEntry.parse(value.toStringUtf8());
  }

  /** Returns the weight in a valid entry's metadata, or JSON's null. */
  static JsonElement weight(ByteString entry) {
    JsonObject fields = JsonParser.parseString(entry.toStringUtf8()).getAsJsonObject();
    JsonElement metadata = fields.get(metadataField(fields));
    return metadata instanceof JsonObject object && object.has(WEIGHT)
        ? object.get(WEIGHT)
        : JsonNull.INSTANCE;
  }

  /**
   * Replaces the weight of an entry and keeps all else, also metadata that is not text.
   *
   * @param weight JSON's null removes the weight
   * @return empty if the value is no entry, if its metadata is neither null nor an object, or if
   *     the result would exceed a limit
   */
  static Optional<ByteString> withWeight(ByteString entry, JsonElement weight) {
    if (parse(entry).isEmpty()) {
      return Optional.empty();
    }
    JsonObject fields = JsonParser.parseString(entry.toStringUtf8()).getAsJsonObject();
    String field = metadataField(fields);
    Map<String, JsonElement> sorted = new TreeMap<>();
    if (fields.get(field) instanceof JsonObject metadata) {
      sorted.putAll(metadata.asMap());
    } else if (fields.has(field) && !fields.get(field).isJsonNull()) {
      return Optional.empty();
    }
    sorted.compute(WEIGHT, (name, previous) -> weight.isJsonNull() ? null : weight);
    JsonObject metadata = new JsonObject();
    sorted.forEach(metadata::add);
    fields.add(field, sorted.isEmpty() ? JsonNull.INSTANCE : metadata);
    // These are the escapes of Go's encoder, which ServiceEntry also writes.
    return Optional.of(
            ByteString.copyFromUtf8(
                fields
                    .toString()
                    .replace("<", "\\u003c")
                    .replace(">", "\\u003e")
                    .replace("&", "\\u0026")))
        .filter(edited -> parse(edited).isPresent());
  }

  /** Go matches the names of fields in any case, and the last one counts. */
  private static String metadataField(JsonObject fields) {
    return fields.keySet().stream()
        .filter("Metadata"::equalsIgnoreCase)
        .reduce("Metadata", (earlier, later) -> later);
  }
}
