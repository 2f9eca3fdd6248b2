package io.kvorum.server.gateway;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Status;
import io.kvorum.server.front.HttpResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Messages as etcd's gateway writes them: names as in the interface's definition, 64-bit numbers as strings, bytes in base64, enumerations by name, nothing for what is
 * not set. Both forms of names are read, numbers with or without quotes, both alphabets of base64, and fields that are not known are passed over.
 */
final class JsonForms {
  static final Map<String, String> HEADERS = Map.of("Content-Type", "application/json");
  private static final int OK = 200;
  private static final int SMALL_BYTES = 64 << 10;

  private final JsonFormat.Printer printer = JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();
  private final JsonFormat.Parser parser = JsonFormat.parser().ignoringUnknownFields();

  /**
   * @throws InvalidProtocolBufferException saying what is wrong
   */
  Message read(String json, Message empty) throws InvalidProtocolBufferException {
    StrictJson.check(json, empty.getDescriptorForType());
    Message.Builder message = empty.newBuilderForType();
    parser.merge(json, message);
    return message.build();
  }

  String write(Message message) {
    try {
      return printer.print(message);
    } catch (InvalidProtocolBufferException impossible) {
      throw new IllegalStateException("cannot write a response as JSON", impossible);
    }
  }

  /** {@code {"code":N,"message":"..."}}. */
  String write(Status error) {
    String text = error.getDescription() == null ? "" : error.getDescription();
    return write(com.google.rpc.Status.newBuilder().setCode(error.getCode().value()).setMessage(text).build());
  }

  HttpResponse answer(Message message) {
    return new HttpResponse(OK, HEADERS, bytes("", message, ""));
  }

  HttpResponse refusal(Status error) {
    return new HttpResponse(httpStatus(error.getCode()), HEADERS, bytes(write(error)));
  }

  /** One answer of many, a line of its own. */
  byte[] resultLine(Message message) {
    return bytes("{\"result\":", message, "}\n");
  }

  /** A large message is printed twice, to measure it and to fill an array, because a growing buffer would take several times its size. */
  private byte[] bytes(String before, Message message, String after) {
    if (message.getSerializedSize() <= SMALL_BYTES) {
      return bytes(before + write(message) + after);
    }
    Utf8Output measured = new Utf8Output(null);
    print(before, message, after, measured);
    byte[] json = new byte[measured.length];
    print(before, message, after, new Utf8Output(json));
    return json;
  }

  private void print(String before, Message message, String after, Utf8Output out) {
    try {
      out.append(before);
      printer.appendTo(message, out);
      out.append(after);
    } catch (IOException impossible) {
      throw new IllegalStateException("cannot write a response as JSON", impossible);
    }
  }

  /** Counts bytes, and stores them if it has an array. The printer appends each string as a whole. */
  private static final class Utf8Output implements Appendable {
    private final byte[] target;
    private int length;

    Utf8Output(byte[] target) {
      this.target = target;
    }

    @Override
    public Appendable append(CharSequence text) {
      byte[] encoded = bytes(text.toString());
      if (target != null) {
        System.arraycopy(encoded, 0, target, length, encoded.length);
      }
      length = Math.addExact(length, encoded.length);
      return this;
    }

    @Override
    public Appendable append(CharSequence text, int start, int end) {
      return append(text.subSequence(start, end));
    }

    @Override
    public Appendable append(char letter) {
      return append(String.valueOf(letter));
    }
  }

  /** The last line of a stream that failed. */
  byte[] errorLine(Status error) {
    return bytes("{\"error\":" + write(error) + "}\n");
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /** The status that stands for a code of gRPC. */
  static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case CANCELLED -> 499;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case DEADLINE_EXCEEDED -> 504;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case PERMISSION_DENIED -> 403;
      case UNAUTHENTICATED -> 401;
      case RESOURCE_EXHAUSTED -> 429;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
    };
  }
}
