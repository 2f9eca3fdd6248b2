package io.kvorum.client.registration;

import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import io.kvorum.client.EntryLimits;
import java.util.OptionalInt;

/**
 * What an administrator has decided about an instance. It is stored as {@code kvorum-override
 * {"drained":true,"reason":"disk","weight":5,"registeredWeight":"1"}}.
 *
 * @param registeredWeight the weight that the entry had before, or JSON's null
 */
record InstanceOverride(
    boolean drained, String reason, OptionalInt weight, JsonElement registeredWeight) {
  static final InstanceOverride NONE =
      new InstanceOverride(false, "", OptionalInt.empty(), JsonNull.INSTANCE);

  private static final String PREFIX = "kvorum-override ";

  /** Returns {@link #NONE} for any other value, and ignores fields that it does not understand. */
  static InstanceOverride parse(ByteString value) {
    if (value.size() > EntryLimits.VALUE_BYTES_MAX) {
      return NONE;
    }
    String text = value.toStringUtf8();
    try {
      if (text.startsWith(PREFIX)
          && JsonParser.parseString(text.substring(PREFIX.length())) instanceof JsonObject fields) {
        String weight = text(fields, "weight");
        return new InstanceOverride(
            text(fields, "drained").equals("true"),
            text(fields, "reason"),
            weight.matches("[1-9][0-9]{0,4}")
                ? OptionalInt.of(Integer.parseInt(weight))
                : OptionalInt.empty(),
            fields.asMap().getOrDefault("registeredWeight", JsonNull.INSTANCE));
      }
      return NONE;
    } catch (JsonParseException malformed) {
      return NONE;
    }
  }

  private static String text(JsonObject fields, String name) {
    return fields.get(name) instanceof JsonPrimitive value ? value.getAsString() : "";
  }

  ByteString toValue() {
    JsonObject fields = new JsonObject();
    if (drained) {
      fields.addProperty("drained", true);
      fields.addProperty("reason", reason);
    }
    if (weight.isPresent()) {
      fields.addProperty("weight", weight.getAsInt());
      fields.add("registeredWeight", registeredWeight);
    }
    return ByteString.copyFromUtf8(PREFIX + fields);
  }

  boolean isEmpty() {
    return !drained && weight.isEmpty();
  }

  InstanceOverride withDrain(boolean nowDrained, String why) {
    return new InstanceOverride(nowDrained, why, weight, registeredWeight);
  }

  InstanceOverride withWeight(OptionalInt effective, JsonElement registered) {
    return new InstanceOverride(drained, reason, effective, registered);
  }

  /** Returns the entry with this override's weight, if there is one and the entry can have it. */
  ByteString applyWeight(ByteString entry) {
    return weight.isEmpty()
        ? entry
        : EntryValues.withWeight(entry, new JsonPrimitive(Integer.toString(weight.getAsInt())))
            .orElse(entry);
  }
}
