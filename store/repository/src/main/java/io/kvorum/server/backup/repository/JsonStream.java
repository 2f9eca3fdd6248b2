package io.kvorum.server.backup.repository;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import io.kvorum.server.backup.repository.JsonFields.MalformedException;
import java.io.EOFException;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Reads a JSON object that is small except for some lists. The entries of those lists are passed on
 * one at a time, because a tree of the whole document would take up to 40 times its size.
 */
final class JsonStream {
  /** The limit of one entry, and of all fields outside the lists together. */
  static final int PART_CHARS_MAX = 16 << 10;

  /** Receives the entries of one list. */
  @FunctionalInterface
  interface Entries {
    void add(JsonFields entry) throws MalformedException;
  }

  private final JsonObject head = new JsonObject();
  private final JsonReader reader;
  private int charsLeft = PART_CHARS_MAX;

  /** The caller closes the stream. */
  JsonStream(InputStream in) {
    reader = new JsonReader(new CountingReader(in));
    reader.setStrictness(Strictness.STRICT);
  }

  /** Returns the fields that have been read so far. The lists among them are empty. */
  JsonFields fields() {
    return new JsonFields("", head);
  }

  /**
   * Reads the document to its end.
   *
   * @param lists the receivers of the long lists, by field name
   * @throws IOException if the stream fails, which says nothing about the document
   */
  void read(Map<String, Entries> lists) throws MalformedException, IOException {
    try {
      if (reader.peek() != JsonToken.BEGIN_OBJECT) {
        throw new MalformedException("not a single JSON object");
      }
      reader.beginObject();
      while (reader.hasNext()) {
        String name = reader.nextName();
        if (head.has(name)) {
          throw new MalformedException("duplicate field " + JsonFields.printable(name));
        }
        if (lists.containsKey(name) && reader.peek() == JsonToken.BEGIN_ARRAY) {
          readList(name, lists.get(name));
          head.add(name, new JsonArray());
        } else {
          head.add(name, tree());
        }
      }
      reader.endObject();
      if (reader.peek() != JsonToken.END_DOCUMENT) {
        throw new MalformedException("not a single JSON object");
      }
    } catch (CharacterCodingException e) {
      throw new MalformedException("not UTF-8 text");
    } catch (PartTooLongException e) {
      throw new MalformedException(
          "a field or a list entry is larger than the limit of " + (PART_CHARS_MAX >> 10) + " KiB");
    } catch (MalformedJsonException | EOFException e) {
      throw new MalformedException("not valid JSON, or truncated");
    }
  }

  private void readList(String name, Entries entries) throws MalformedException, IOException {
    int leftOutside = charsLeft;
    reader.beginArray();
    for (int i = 0; reader.hasNext(); i++) {
      charsLeft = PART_CHARS_MAX;
      String where = name + "[" + i + "]";
      if (reader.peek() != JsonToken.BEGIN_OBJECT) {
        throw new MalformedException("field " + where + ": must be an object");
      }
      entries.add(new JsonFields(where + ".", tree().getAsJsonObject()));
    }
    reader.endArray();
    charsLeft = leftOutside;
  }

  private JsonElement tree() throws IOException {
    try {
      return JsonParser.parseReader(reader);
    } catch (JsonParseException wrapped) {
      throw wrapped.getCause() instanceof IOException cause
          ? cause
          : new MalformedJsonException(wrapped);
    }
  }

  private static final class PartTooLongException extends IOException {
    private static final long serialVersionUID = 1;
  }

  /** Stops Gson, which has no limit of its own on strings and arrays. It reads 1 KiB ahead. */
  private final class CountingReader extends FilterReader {
    CountingReader(InputStream in) {
      super(new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder()));
    }

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
      if (charsLeft < 0) {
        throw new PartTooLongException();
      }
      try {
        int count = super.read(buffer, offset, length);
        charsLeft -= Math.max(0, count);
        return count;
      } catch (EOFException brokenConnection) {
        // Gson reports the end of a truncated document with the same type.
        throw new IOException(brokenConnection.getMessage(), brokenConnection);
      }
    }
  }
}
