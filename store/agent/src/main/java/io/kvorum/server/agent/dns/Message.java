package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A received message (RFC 1035, section 4.1), with the parts that the agent reads.
 *
 * @param bytes the whole message
 * @param question empty unless the message has exactly one question
 * @param addresses the A and AAAA records of the answer section
 * @param options the OPT records of EDNS; a valid message has at most one
 */
record Message(
    ByteString bytes,
    int flags,
    Optional<Question> question,
    List<InetAddress> addresses,
    List<Edns> options) {
  static final int ID_BYTES = 2;
  static final int HEADER_BYTES = 12;

  static final int RESPONSE = 0x8000;
  static final int OPCODE = 0x7800;
  static final int AUTHORITATIVE = 0x400;
  static final int TRUNCATED = 0x200;
  static final int RECURSION_DESIRED = 0x100;
  static final int RECURSION_AVAILABLE = 0x80;
  static final int CODE = 0xf;

  static final int LABEL_BYTES_MAX = 63;

  private static final int NAME_BYTES_MAX = 255;
  private static final int POINTER = 0xc0;

  /**
   * A question.
   *
   * @param labels one character for each byte, with ASCII letters in lower case; a label can
   *     contain a dot
   */
  record Question(List<String> labels, int type, int dnsClass) {
    /** Returns the encoded length. */
    int length() {
      return labels.stream().mapToInt(label -> label.length() + 1).sum() + 1 + 2 * Short.BYTES;
    }
  }

  /** An OPT record (RFC 6891): the largest datagram that the sender accepts, and its version. */
  record Edns(int datagramBytes, int version) {}

  /** Returns the message, or nothing if it is malformed. */
  static Optional<Message> parse(ByteString bytes) {
    try {
      return Optional.of(read(bytes));
    } catch (BufferUnderflowException | IllegalArgumentException | UnknownHostException malformed) {
      return Optional.empty();
    }
  }

  private static Message read(ByteString bytes) throws UnknownHostException {
    ByteBuffer in = bytes.asReadOnlyByteBuffer().slice();
    in.position(ID_BYTES);
    int flags = in.getChar();
    int questions = in.getChar();
    int answers = in.getChar();
    int authority = in.getChar();
    int additional = in.getChar();
    Optional<Question> question = Optional.empty();
    if (questions == 1) {
      question = Optional.of(new Question(firstName(in), in.getChar(), in.getChar()));
    } else {
      for (int i = 0; i < questions; i++) {
        skipName(in);
        in.getInt();
      }
    }
    List<InetAddress> addresses = new ArrayList<>();
    List<Edns> options = new ArrayList<>();
    // A server may cut a truncated response anywhere, even inside a record.
    boolean cut = (flags & RESPONSE) != 0 && (flags & TRUNCATED) != 0;
    for (int i = 0; !cut && i < answers + authority + additional; i++) {
      skipName(in);
      int type = in.getChar();
      int dnsClass = in.getChar();
      int ttl = in.getInt();
      int length = in.getChar();
      if (i < answers && dnsClass == Resource.CLASS_IN && isAddress(type, length)) {
        byte[] address = new byte[length];
        in.get(address);
        addresses.add(InetAddress.getByAddress(address));
      } else {
        in.position(in.position() + length);
      }
      if (i >= answers + authority && type == Resource.OPT) {
        options.add(new Edns(dnsClass, (ttl >> 16) & 0xff));
      }
    }
    return new Message(bytes, flags, question, addresses, options);
  }

  private static boolean isAddress(int type, int length) {
    return (type == Resource.A && length == 4) || (type == Resource.AAAA && length == 16);
  }

  /** Reads the first name of a message, which has no earlier name to point to. */
  private static List<String> firstName(ByteBuffer in) {
    List<String> labels = new ArrayList<>();
    for (int length = in.get() & 0xff; length > 0; length = in.get() & 0xff) {
      if (length > LABEL_BYTES_MAX || in.position() + length - HEADER_BYTES >= NAME_BYTES_MAX) {
        throw new IllegalArgumentException("the name or one of its labels is too long");
      }
      char[] label = new char[length];
      for (int i = 0; i < length; i++) {
        int next = in.get() & 0xff;
        label[i] = (char) (next >= 'A' && next <= 'Z' ? next + ('a' - 'A') : next);
      }
      labels.add(new String(label));
    }
    return List.copyOf(labels);
  }

  private static void skipName(ByteBuffer in) {
    for (int length = in.get() & 0xff; length > 0; length = in.get() & 0xff) {
      if (length >= POINTER) {
        in.get();
        return;
      }
      in.position(in.position() + length);
    }
  }

  ByteString id() {
    return bytes.substring(0, ID_BYTES);
  }

  boolean has(int flag) {
    return (flags & flag) != 0;
  }

  int code() {
    return flags & CODE;
  }
}
