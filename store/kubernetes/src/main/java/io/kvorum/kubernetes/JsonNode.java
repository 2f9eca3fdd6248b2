package io.kvorum.kubernetes;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** An object in JSON or in CBOR. Kubernetes stores the same values in both. */
record JsonNode(JsonFactory format, ByteString bytes) implements Node {
  /** The tag of self-described CBOR, with which every stored object begins. */
  static final ByteString CBOR_MAGIC = ByteString.fromHex("d9d9f7");

  /** Within this tag, a few bytes can repeat a long string. Kubernetes does not write it. */
  private static final int STRING_REFERENCES_TAG = 256;

  static final JsonFactory JSON =
      JsonFactory.builder().disable(JsonFactory.Feature.INTERN_FIELD_NAMES).build();
  static final JsonFactory CBOR =
      CBORFactory.builder()
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .enable(CBORGenerator.Feature.WRITE_TYPE_HEADER)
          .build();

  private interface Content {
    void writeTo(JsonGenerator out) throws IOException;
  }

  private JsonParser open() throws IOException {
    JsonParser in = format.createParser(bytes.newInput());
    if (in.nextToken() != JsonToken.START_OBJECT) {
      throw new IOException("the value is not an object");
    }
    return in;
  }

  /** Moves from the start of an object to the value of a field. Returns false if it has none. */
  private static boolean enter(JsonParser in, String name) throws IOException {
    if (in.isExpectedStartObjectToken()) {
      for (; in.nextToken() == JsonToken.FIELD_NAME; in.skipChildren()) {
        boolean found = in.currentName().equals(name);
        in.nextToken();
        if (found) {
          return true;
        }
      }
    }
    return false;
  }

  @Override
  public void select(String path, Consumer<Object> found) throws IOException {
    String first = path.split("\\.", 2)[0];
    try (JsonParser in = open()) {
      // Nothing after this field is read, so the metadata of a large object is cheap.
      if (enter(in, first)) {
        select(in, Node.below(first, path).orElseThrow(), found);
      }
    }
  }

  private void select(JsonParser in, String path, Consumer<Object> found) throws IOException {
    if (in.isExpectedStartArrayToken()) {
      while (in.nextToken() != JsonToken.END_ARRAY) {
        select(in, path, found);
      }
    } else if (!in.isExpectedStartObjectToken()) {
      if (path.isEmpty() && in.currentToken() != JsonToken.VALUE_NULL) {
        found.accept(scalar(in));
      }
    } else if (path.isEmpty()) {
      found.accept(new JsonNode(format, write(out -> copy(in, out))));
    } else {
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        Optional<String> rest = Node.below(in.currentName(), path);
        in.nextToken();
        if (rest.isPresent()) {
          select(in, rest.get(), found);
        }
        in.skipChildren();
      }
    }
  }

  /** Kubernetes writes the strings of CBOR as byte strings. */
  private static String scalar(JsonParser in) throws IOException {
    boolean binary = in.currentToken() == JsonToken.VALUE_EMBEDDED_OBJECT;
    return binary ? new String(in.getBinaryValue(), StandardCharsets.UTF_8) : in.getText();
  }

  @Override
  public int count() throws IOException {
    int count = 0;
    try (JsonParser in = open()) {
      for (; !in.getParsingContext().inRoot(); in.nextToken()) {
        if (in instanceof CBORParser cbor
            && cbor.getCurrentTags().contains(STRING_REFERENCES_TAG)) {
          throw new IOException("the value has string references");
        }
        in.finishToken();
        count += in.currentToken().isStructStart() || in.currentToken().isScalarValue() ? 1 : 0;
      }
      if (in.nextToken() != null) {
        throw new IOException("more follows the object");
      }
    }
    return count;
  }

  /** Decodes everything. The caller bounds {@link #count}. */
  Map<String, Object> tree() throws IOException {
    try (JsonParser in = open()) {
      return fields(in);
    }
  }

  /** Sorts the fields, because the API server writes those of CBOR in a random order. */
  private static Map<String, Object> fields(JsonParser in) throws IOException {
    Map<String, Object> fields = new TreeMap<>();
    while (in.nextToken() == JsonToken.FIELD_NAME) {
      String name = in.currentName();
      in.nextToken();
      fields.put(name, tree(in));
    }
    return fields;
  }

  private static Object tree(JsonParser in) throws IOException {
    return switch (in.currentToken()) {
      case START_OBJECT -> fields(in);
      case START_ARRAY -> {
        List<Object> elements = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
          elements.add(tree(in));
        }
        yield elements;
      }
      case VALUE_NUMBER_INT -> in.getNumberValue();
      // The text of JSON shows whether it has 1.5 or 1.50.
      case VALUE_NUMBER_FLOAT -> in instanceof CBORParser ? in.getNumberValue() : in.getText();
      case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
      case VALUE_NULL -> null;
      default -> scalar(in);
    };
  }

  @Override
  public ByteString with(List<String> path, Optional<String> text) throws IOException {
    return edit(path, text.map(it -> out -> out.writeString(it)));
  }

  @Override
  public ByteString withFieldOf(List<String> path, Node other) throws IOException {
    if (!(other instanceof JsonNode source)) {
      throw new IllegalArgumentException("only one of the objects is stored as protobuf");
    }
    try (JsonParser in = source.open()) {
      for (String name : path) {
        if (!enter(in, name)) {
          return edit(path, Optional.empty());
        }
      }
      return edit(path, Optional.of(out -> copy(in, out)));
    }
  }

  private ByteString edit(List<String> path, Optional<Content> content) throws IOException {
    try (JsonParser in = open()) {
      return write(out -> edit(in, out, path, content));
    }
  }

  /** Copies an object, and puts the changed field last. A parser at no object has no fields. */
  private static void edit(
      JsonParser in, JsonGenerator out, List<String> path, Optional<Content> content)
      throws IOException {
    List<String> rest = path.subList(1, path.size());
    boolean pending = content.isPresent();
    out.writeStartObject();
    for (boolean exists = in.isExpectedStartObjectToken();
        exists && in.nextToken() == JsonToken.FIELD_NAME; ) {
      String name = in.currentName();
      JsonToken value = in.nextToken();
      if (!name.equals(path.getFirst())) {
        out.writeFieldName(name);
        copy(in, out);
      } else if (rest.isEmpty() || value == JsonToken.VALUE_NULL) {
        in.skipChildren();
      } else if (value == JsonToken.START_OBJECT) {
        out.writeFieldName(name);
        edit(in, out, rest, content);
        pending = false;
      } else {
        throw new IllegalArgumentException("an edit cannot enter the list or scalar " + name);
      }
    }
    if (pending) {
      out.writeFieldName(path.getFirst());
      if (rest.isEmpty()) {
        content.get().writeTo(out);
      } else {
        edit(in, out, rest, content);
      }
    }
    out.writeEndObject();
  }

  private ByteString write(Content content) throws IOException {
    ByteString.Output written = ByteString.newOutput();
    try (JsonGenerator out = format.createGenerator(written)) {
      content.writeTo(out);
    }
    return written.toByteString();
  }

  /** Copies one value, also from one format to the other. */
  private static void copy(JsonParser in, JsonGenerator out) throws IOException {
    boolean toJson = !(out instanceof CBORGenerator);
    int depth = 0;
    do {
      JsonToken token = in.currentToken();
      if (toJson && token == JsonToken.VALUE_EMBEDDED_OBJECT) {
        out.writeString(scalar(in));
      } else if (toJson && token.isNumeric()) {
        out.writeNumber(in.getText());
      } else {
        out.copyCurrentEvent(in);
      }
      depth += token.isStructStart() ? 1 : 0;
      depth -= token.isStructEnd() ? 1 : 0;
    } while (depth > 0 && in.nextToken() != null);
  }
}
