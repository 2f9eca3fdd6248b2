package io.kvorum.server.front;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.kvorum.server.base.Limits;
import java.io.IOException;

/**
 * Parses a client's request, and tells beforehand how much heap that will take. The size on the
 * wire does not tell it, because two bytes can become an object.
 */
public final class RequestParser {
  /**
   * The heap for each message or list element of a request. It covers the request, its copy from
   * the log, the checks of a transaction and the empty response to each operation.
   */
  public static final int OBJECT_BYTES = 320;

  /** The request's known messages are nested too deeply for a log entry. */
  public static final class TooDeepException extends InvalidProtocolBufferException {
    TooDeepException() {
      super("the messages are nested more than " + (Limits.NESTING_MAX - 1) + " levels deep");
    }
  }

  private RequestParser() {}

  /** Returns the request without its unknown fields. It shares no bytes with the input. */
  public static <T extends Message> T parse(byte[] encoded, Parser<T> parser)
      throws InvalidProtocolBufferException {
    return DiscardUnknownFieldsParser.wrap(parser).parseFrom(input(encoded));
  }

  /** Estimates the heap that a request takes beside its keys and values, without parsing it. */
  public static long heapBytes(byte[] encoded, Descriptor type) throws IOException {
    return OBJECT_BYTES * objects(input(encoded), type, 0);
  }

  /** Returns a reader that allows the nesting of a request. */
  public static CodedInputStream input(byte[] encoded) {
    CodedInputStream in = CodedInputStream.newInstance(encoded);
    in.setRecursionLimit(Limits.NESTING_MAX);
    return in;
  }

  private static long objects(CodedInputStream in, Descriptor type, int depth) throws IOException {
    // The log entry adds one level, and members of 0.8.0 read no entry deeper than the limit.
    if (depth == Limits.NESTING_MAX) {
      throw new TooDeepException();
    }
    long objects = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      boolean delimited = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      if (field != null && delimited && field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outerLimit = in.pushLimit(in.readRawVarint32());
        objects += 1 + objects(in, field.getMessageType(), depth + 1);
        in.popLimit(outerLimit);
      } else if (field != null && delimited && field.isPackable()) {
        // Each byte of a packed list can be an element.
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        objects += length;
      } else if (in.skipField(tag)) {
        objects += field != null && field.isRepeated() ? 1 : 0;
      } else {
        throw new InvalidProtocolBufferException("the message ends a group that has not begun");
      }
    }
    return objects;
  }
}
