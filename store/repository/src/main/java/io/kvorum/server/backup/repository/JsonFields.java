package io.kvorum.server.backup.repository;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Map;
import java.util.function.Function;

/** Reads a JSON object field by field; what is missing, of another type, or left over at the end is refused. */
final class JsonFields {
  private static final int NAME_CHARS_MAX = 64;

  private final String where;
  private final JsonObject object;

  JsonFields(String where, JsonObject object) {
    this.where = where;
    this.object = object;
  }

  /** What is wrong with a document. */
  static final class MalformedException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedException(String message) {
      super(message);
    }
  }

  /** Parses a document without long lists. */
  static JsonFields parse(byte[] document) throws MalformedException {
    JsonStream stream = new JsonStream(new ByteArrayInputStream(document));
    try {
      stream.read(Map.of());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return stream.fields();
  }

  /** Shortens untrusted text for a message, and replaces what a terminal would interpret. */
  static String printable(String text) {
    return text.substring(0, Math.min(text.length(), NAME_CHARS_MAX)).replaceAll("[^ -~]", "?");
  }

  boolean has(String name) {
    return object.has(name);
  }

  String text(String name) throws MalformedException {
    JsonElement value = take(name);
    if (!value.isJsonPrimitive() || !value.getAsJsonPrimitive().isString()) {
      throw wrong(name, "must be a string");
    }
    return value.getAsString();
  }

  /** A number without sign. */
  long number(String name) throws MalformedException {
    JsonElement value = take(name);
    if (value.isJsonPrimitive() && value.getAsJsonPrimitive().isNumber()) {
      try {
        long number = Long.parseLong(value.getAsString());
        if (number >= 0) {
          return number;
        }
      } catch (NumberFormatException e) {
        // Said below.
      }
    }
    throw wrong(name, "must be a whole number, 0 or greater");
  }

  int smallNumber(String name) throws MalformedException {
    long number = number(name);
    if (number > Integer.MAX_VALUE) {
      throw wrong(name, "is too large");
    }
    return (int) number;
  }

  boolean flag(String name) throws MalformedException {
    JsonElement value = take(name);
    if (!value.isJsonPrimitive() || !value.getAsJsonPrimitive().isBoolean()) {
      throw wrong(name, "must be true or false");
    }
    return value.getAsBoolean();
  }

  Instant time(String name) throws MalformedException {
    try {
      return Instant.parse(text(name));
    } catch (DateTimeException e) {
      throw wrong(name, "must be an RFC 3339 time");
    }
  }

  /** A text that {@link ObjectNames#isHex} takes. */
  String hex(String name) throws MalformedException {
    String hex = text(name);
    if (!ObjectNames.isHex(hex)) {
      throw wrong(name, "must be 64 hexadecimal digits");
    }
    return hex;
  }

  <T> T one(Function<String, T> known, String name) throws MalformedException {
    T value = known.apply(text(name));
    if (value == null) {
      throw wrong(name, "has an unknown value");
    }
    return value;
  }

  JsonFields fields(String name) throws MalformedException {
    JsonElement value = take(name);
    if (!value.isJsonObject()) {
      throw wrong(name, "must be an object");
    }
    return new JsonFields(where + name + ".", value.getAsJsonObject());
  }

  /** Requires a list, whose entries {@link JsonStream} has passed on. */
  void list(String name) throws MalformedException {
    if (!take(name).isJsonArray()) {
      throw wrong(name, "must be a list");
    }
  }

  /** The fields that have not been read. */
  JsonObject unread() {
    return object;
  }

  /** All fields are read. */
  void end() throws MalformedException {
    for (String name : object.keySet()) {
      throw new MalformedException("unknown field " + where + printable(name));
    }
  }

  private JsonElement take(String name) throws MalformedException {
    JsonElement value = object.remove(name);
    if (value == null) {
      throw new MalformedException("missing field " + where + name);
    }
    return value;
  }

  private MalformedException wrong(String name, String why) {
    return new MalformedException("field " + where + name + ": " + why);
  }
}
