package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** A message in Kubernetes' protobuf format. */
record ProtobufNode(Descriptor type, ByteString bytes) implements Node {
  /** The limit of protobuf's own parser. */
  private static final int DEPTH_MAX = 100;

  private interface Visitor {
    /** The field is null if the schema does not have it. The encoding includes the tag. */
    void visit(int number, FieldDescriptor field, ByteString encoded) throws IOException;
  }

  private interface Replacement {
    ByteString encode(FieldDescriptor field) throws IOException;
  }

  private void forEachField(Visitor visitor) throws IOException {
    CodedInputStream in = bytes.newCodedInput();
    for (int start = 0; !in.isAtEnd(); start = in.getTotalBytesRead()) {
      int tag = in.readTag();
      in.skipField(tag);
      int number = WireFormat.getTagFieldNumber(tag);
      FieldDescriptor field = type.findFieldByNumber(number);
      boolean known =
          field != null && field.getLiteType().getWireType() == WireFormat.getTagWireType(tag);
      visitor.visit(number, known ? field : null, bytes.substring(start, in.getTotalBytesRead()));
    }
  }

  private static Object value(FieldDescriptor field, ByteString encoded) throws IOException {
    CodedInputStream in = afterTag(encoded);
    return switch (field.getJavaType()) {
      case MESSAGE -> new ProtobufNode(field.getMessageType(), in.readBytes());
      case STRING -> in.readString();
      case BYTE_STRING -> Base64.getEncoder().encodeToString(in.readByteArray());
      case BOOLEAN -> Boolean.toString(in.readBool());
      case DOUBLE -> Double.toString(in.readDouble());
      default -> Long.toString(in.readInt64());
    };
  }

  private static CodedInputStream afterTag(ByteString encoded) throws IOException {
    CodedInputStream in = encoded.newCodedInput();
    in.enableAliasing(true);
    in.readTag();
    return in;
  }

  @Override
  public void select(String path, Consumer<Object> found) throws IOException {
    forEachField((_, field, encoded) -> {
      Optional<String> rest = field == null ? Optional.empty() : below(field, path);
      if (rest.isEmpty()) {
        return;
      }
      Object value = value(field, encoded);
      if (value instanceof ProtobufNode entry && field.isMapField()) {
        rest = Node.below(entry.text("key"), rest.get()).map(inner -> "value." + inner);
      }
      if (value instanceof ProtobufNode message && rest.isPresent()) {
        if (rest.get().isEmpty()) {
          message.asInJson().ifPresent(found);
        } else {
          message.select(rest.get(), found);
        }
      } else if (rest.equals(Optional.of("")) && isSet(field, value)) {
        found.accept(value);
      }
    });
  }

  private static Optional<String> below(FieldDescriptor field, String path) {
    boolean embedded = field.getJsonName().equals("inline");
    return embedded ? Optional.of(path) : Node.below(field.getName(), path);
  }

  /** Kubernetes also encodes the strings that are not set. */
  private boolean isSet(FieldDescriptor field, Object value) {
    return !value.equals("") || field.isRepeated() || type.getOptions().getMapEntry();
  }

  /** Some messages are scalars in JSON. */
  private Optional<Object> asInJson() throws IOException {
    return switch (type.getName()) {
      case "Time", "MicroTime" -> bytes.isEmpty() ? Optional.empty() : Optional.of(time());
      case "Quantity" -> Optional.of(text("string"));
      case "IntOrString" -> Optional.of(text(number("type") == 0 ? "intVal" : "strVal"));
      default -> Optional.of(this);
    };
  }

  private String time() throws IOException {
    long limit = Instant.MAX.getEpochSecond() / 2;
    long seconds = Math.clamp(number("seconds"), -limit, limit);
    return Instant.ofEpochSecond(seconds, number("nanos")).toString();
  }

  private long number(String name) throws IOException {
    String text = text(name);
    return text.isEmpty() ? 0 : Long.parseLong(text);
  }

  @Override
  public int count() throws IOException {
    return count(0);
  }

  private int count(int depth) throws IOException {
    if (depth > DEPTH_MAX) {
      throw new IOException("the messages are nested too deeply");
    }
    int[] count = {1};
    forEachField((_, field, encoded) -> {
      if (field == null) {
        // It may hold a message, whose smallest field takes two bytes.
        count[0] += encoded.size() / 2;
      } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        count[0] += ((ProtobufNode) value(field, encoded)).count(depth + 1);
      } else {
        count[0]++;
      }
    });
    return count[0];
  }

  @Override
  public ByteString with(List<String> path, Optional<String> text) throws IOException {
    return edit(
        path,
        field -> {
          if (text.isEmpty()) {
            return ByteString.EMPTY;
          } else if (field.getJavaType() != FieldDescriptor.JavaType.STRING) {
            throw new IllegalArgumentException(field.getFullName() + " is not a string");
          }
          return delimited(field, ByteString.copyFromUtf8(text.get()));
        });
  }

  @Override
  public ByteString withFieldOf(List<String> path, Node other) throws IOException {
    if (!(other instanceof ProtobufNode parent)) {
      throw new IllegalArgumentException("only one of the objects is stored as protobuf");
    }
    for (String name : path.subList(0, path.size() - 1)) {
      parent = parent.child(name);
    }
    ByteString.Output copy = ByteString.newOutput();
    FieldDescriptor wanted = parent.field(path.getLast());
    parent.forEachField((_, field, it) -> (field == wanted ? it : ByteString.EMPTY).writeTo(copy));
    return edit(path, _ -> copy.toByteString());
  }

  private ByteString edit(List<String> path, Replacement replacement) throws IOException {
    String name = path.getFirst();
    if (path.size() == 1) {
      return replace(field(name), replacement.encode(field(name)));
    }
    ProtobufNode child = child(name);
    ByteString edited = child.edit(path.subList(1, path.size()), replacement);
    return edited.equals(child.bytes) ? bytes : withContent(name, edited);
  }

  private FieldDescriptor field(String name) {
    return Optional.ofNullable(type.findFieldByName(name))
        .orElseThrow(() -> new IllegalArgumentException(type.getName() + " has no field " + name));
  }

  private ProtobufNode child(String name) throws IOException {
    if (field(name).isRepeated()) {
      throw new IllegalArgumentException("an edit cannot enter the list or map " + name);
    }
    return new ProtobufNode(field(name).getMessageType(), content(name));
  }

  /** Returns the bytes of a message. If it occurs twice, a parser merges the parts. */
  ByteString content(String name) throws IOException {
    FieldDescriptor wanted = field(name);
    ByteString[] merged = {ByteString.EMPTY};
    forEachField((_, field, encoded) -> {
      if (field == wanted) {
        merged[0] = merged[0].concat(afterTag(encoded).readBytes());
      }
    });
    return merged[0];
  }

  ByteString withContent(String name, ByteString content) throws IOException {
    return replace(field(name), delimited(field(name), content));
  }

  /** Keeps the order of the numbers, because the API server compares bytes to skip an update. */
  private ByteString replace(FieldDescriptor changed, ByteString replacement) throws IOException {
    ByteString.Output before = ByteString.newOutput();
    ByteString.Output after = ByteString.newOutput();
    forEachField((number, _, encoded) -> {
      if (number != changed.getNumber()) {
        encoded.writeTo(number < changed.getNumber() ? before : after);
      }
    });
    return before.toByteString().concat(replacement).concat(after.toByteString());
  }

  private static ByteString delimited(FieldDescriptor field, ByteString content) {
    var value = UnknownFieldSet.Field.newBuilder().addLengthDelimited(content).build();
    return value.toByteString(field.getNumber());
  }
}
