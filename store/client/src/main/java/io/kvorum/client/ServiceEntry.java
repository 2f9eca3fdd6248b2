package io.kvorum.client;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.Strictness;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The registration of a service instance, in the format of clientv3's {@code naming/endpoints}:
 * {@code {"Op":0,"Addr":"10.0.0.1:8080","Metadata":{"zone":"a"}}}.
 *
 * @param address the address that clients dial, usually HOST:PORT
 * @param metadata the instance's metadata; values that are not strings appear as JSON
 */
public record ServiceEntry(String address, SortedMap<String, String> metadata) {
  /** The metadata {@code port.NAME} holds a named port of the instance as a decimal number. */
  public static final String PORT_PREFIX = "port.";

  /** With an underscore before it, the name of a port is a label of an SRV record. */
  private static final Pattern PORT_NAME = Pattern.compile("[a-z0-9]([-a-z0-9]{0,60}[a-z0-9])?");

  private static final int PORT_MAX = 65_535;
  private static final Gson GSON =
      new GsonBuilder()
          .disableHtmlEscaping()
          .serializeNulls()
          .setStrictness(Strictness.STRICT)
          .create();

  /** Keeps a copy of the metadata. */
  public ServiceEntry {
    metadata = Collections.unmodifiableSortedMap(new TreeMap<>(metadata));
  }

  /** Creates an entry from unsorted metadata. */
  public ServiceEntry(String address, Map<String, String> metadata) {
    this(address, (SortedMap<String, String>) new TreeMap<>(metadata));
  }

  /**
   * Returns this entry with a named port. The address keeps the main port.
   *
   * @throws IllegalArgumentException if the name or number is invalid, or if the entry already has
   *     another port of this name
   */
  public ServiceEntry withPort(String name, int port) {
    if (!PORT_NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a port must have 1 to 62 lower-case letters, digits and inner hyphens");
    }
    if (port < 1 || port > PORT_MAX) {
      throw new IllegalArgumentException("a port must be from 1 to " + PORT_MAX);
    }
    SortedMap<String, String> extended = new TreeMap<>(metadata);
    String previous = extended.put(PORT_PREFIX + name, Integer.toString(port));
    if (previous != null && !previous.equals(Integer.toString(port))) {
      throw new IllegalArgumentException("the port " + name + " is already " + previous);
    }
    return new ServiceEntry(address, extended);
  }

  /** Returns the same JSON as Go's encoder: keys are sorted, and empty metadata is null. */
  public String toJson() {
    JsonObject update = new JsonObject();
    update.addProperty("Op", 0);
    update.addProperty("Addr", address);
    JsonObject more = new JsonObject();
    metadata.forEach(more::addProperty);
    update.add("Metadata", metadata.isEmpty() ? JsonNull.INSTANCE : more);
    // Go always escapes these three characters. In JSON they can occur only inside strings.
    return GSON.toJson(update)
        .replace("<", "\\u003c")
        .replace(">", "\\u003e")
        .replace("&", "\\u0026");
  }

  /**
   * Parses an entry by Go's rules: field names are case-insensitive, and unknown fields are
   * ignored.
   *
   * @return empty for an entry that Go's resolver would also skip, that has no address, or that
   *     exceeds the {@link EntryLimits}
   */
  public static Optional<ServiceEntry> parse(String json) {
    boolean fits =
        json.length() <= EntryLimits.VALUE_BYTES_MAX
            && json.getBytes(StandardCharsets.UTF_8).length <= EntryLimits.VALUE_BYTES_MAX;
    return fits
        ? parseAnySize(json).filter(entry -> EntryLimits.ofFields(entry).isEmpty())
        : Optional.empty();
  }

  static Optional<ServiceEntry> parseAnySize(String json) {
    JsonElement parsed;
    try {
      parsed = GSON.fromJson(json, JsonElement.class);
    } catch (JsonParseException broken) {
      return Optional.empty();
    }
    if (parsed == null || !parsed.isJsonObject()) {
      return Optional.empty();
    }
    String address = "";
    SortedMap<String, String> metadata = new TreeMap<>();
    for (Map.Entry<String, JsonElement> field : parsed.getAsJsonObject().entrySet()) {
      JsonElement value = field.getValue();
      switch (field.getKey().toLowerCase(Locale.ROOT)) {
        case "op" -> {
          if (!isOperation(value)) {
            return Optional.empty();
          }
        }
        case "addr" -> {
          if (!value.isJsonNull()) {
            if (!isText(value)) {
              return Optional.empty();
            }
            address = value.getAsString();
          }
        }
        case "metadata" -> metadata = texts(value);
        default -> {}
      }
    }
    return address.isEmpty() ? Optional.empty() : Optional.of(new ServiceEntry(address, metadata));
  }

  private static boolean isText(JsonElement value) {
    return value.isJsonPrimitive() && value.getAsJsonPrimitive().isString();
  }

  /** Go ignores the value of the Op field in a put, but requires a small number. */
  private static boolean isOperation(JsonElement value) {
    return value.isJsonNull()
        || value.isJsonPrimitive() && !isText(value) && value.getAsString().matches("[0-9]{1,3}");
  }

  private static SortedMap<String, String> texts(JsonElement metadata) {
    SortedMap<String, String> texts = new TreeMap<>();
    if (metadata.isJsonObject()) {
      metadata
          .getAsJsonObject()
          .asMap()
          .forEach((name, value) ->
              texts.put(name, value.isJsonPrimitive() ? value.getAsString() : value.toString()));
    }
    return texts;
  }
}
