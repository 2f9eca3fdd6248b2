package io.kvorum.server.cli;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.quota.PrefixText;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;

/** Writes results in etcdctl's formats. Keys and values are written as the bytes that they are. */
public final class Printer {
  private static final HexFormat ESCAPES = HexFormat.of().withPrefix("\\x");

  private final PrintStream target;
  private final OutputStream out;
  private final boolean json;
  private final boolean hex;

  Printer(PrintStream target, boolean json, boolean hex) {
    this.target = target;
    this.out = new BufferedOutputStream(target);
    this.json = json;
    this.hex = hex;
  }

  public boolean isJson() {
    return json;
  }

  public void line(Object text) throws IOException {
    write(text + "\n");
  }

  void write(String text) throws IOException {
    out.write((json ? escaped(text) : text).getBytes(StandardCharsets.UTF_8));
  }

  /** JSON allows these characters in strings, but a terminal would obey or hide them. */
  private static String escaped(String json) {
    StringBuilder safe = new StringBuilder(json.length());
    json.codePoints()
        .forEach(point -> {
          int type = Character.getType(point);
          if (point > '~' && (type == Character.CONTROL || type == Character.FORMAT)) {
            for (char unit : Character.toChars(point)) {
              safe.append("\\u").append(HexFormat.of().toHexDigits(unit));
            }
          } else {
            safe.appendCodePoint(point);
          }
        });
    return safe.toString();
  }

  void pair(KeyValue pair) throws IOException {
    bytes(pair.getKey());
    bytes(pair.getValue());
  }

  void bytes(ByteString bytes) throws IOException {
    if (hex) {
      line(ESCAPES.formatHex(bytes.toByteArray()));
    } else {
      bytes.writeTo(out);
      out.write('\n');
    }
  }

  /** Quotes the bytes if a terminal could obey them. */
  ByteString harmless(ByteString bytes) {
    boolean plain = bytes.isValidUtf8() && bytes.toStringUtf8().matches("[\\P{C}\n\t]*+");
    return hex || plain ? bytes : ByteString.copyFromUtf8(quoted(bytes));
  }

  public String quoted(ByteString value) {
    return hex ? ESCAPES.formatHex(value.toByteArray()) : GoQuoting.quote(value);
  }

  /** Returns a key or prefix as a cell of a table, without line breaks or control characters. */
  public String prefix(ByteString name) {
    if (name.isEmpty()) {
      return "(all keys)";
    }
    return hex ? ESCAPES.formatHex(name.toByteArray()) : PrefixText.of(name);
  }

  /**
   * Flushes the output, and fails on a full disk or a closed pipe, which PrintStream does not
   * report by itself.
   */
  public void flush() throws IOException {
    out.flush();
    if (target.checkError()) {
      throw new IOException("cannot write to standard output");
    }
  }

  /**
   * Converts a message as Go's encoding/json does, which differs from protobuf's JSON mapping:
   * 64-bit integers and enums are numbers, and the field names are those of the .proto file.
   */
  public static JsonObject json(Message message) {
    JsonObject object = new JsonObject();
    message
        .getAllFields()
        .forEach((field, value) -> object.add(field.getName(), json(field, value)));
    return object;
  }

  private static JsonElement json(FieldDescriptor field, Object value) {
    return switch (value) {
      case List<?> values -> {
        JsonArray array = new JsonArray();
        values.forEach(element -> array.add(json(field, element)));
        yield array;
      }
      case Message message -> json(message);
      case EnumValueDescriptor constant -> new JsonPrimitive(constant.getNumber());
      case Long number when field.getType() == FieldDescriptor.Type.UINT64 ->
          new JsonPrimitive(new BigInteger(Long.toUnsignedString(number)));
      default -> scalar(value);
    };
  }

  static JsonPrimitive scalar(Object value) {
    return switch (value) {
      case ByteString bytes ->
          new JsonPrimitive(Base64.getEncoder().encodeToString(bytes.toByteArray()));
      case Number number -> new JsonPrimitive(number);
      case Boolean flag -> new JsonPrimitive(flag);
      default -> new JsonPrimitive(value.toString());
    };
  }
}
