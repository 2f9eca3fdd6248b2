package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;

/** Quotes bytes as Go's %q does, which is how etcdctl passes them to the program of a watch. */
public final class GoQuoting {
  private static final String SPECIAL = "\007\b\f\n\r\t\013\\\"";
  private static final String ESCAPED = "abfnrtv\\\"";

  private GoQuoting() {}

  public static String quote(ByteString bytes) {
    StringBuilder quoted = new StringBuilder("\"");
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    CharBuffer text = CharBuffer.allocate(bytes.size());
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    while (in.hasRemaining()) {
      boolean malformed = decoder.reset().decode(in, text.clear(), true).isError();
      text.flip().codePoints().forEach(letter -> append(quoted, letter));
      if (malformed) {
        quoted.append("\\x%02x".formatted(in.get()));
      }
    }
    return quoted.append('"').toString();
  }

  private static void append(StringBuilder quoted, int letter) {
    int special = SPECIAL.indexOf(letter);
    if (special >= 0) {
      quoted.append('\\').append(ESCAPED.charAt(special));
    } else if (isPrintable(letter)) {
      quoted.appendCodePoint(letter);
    } else if (letter < 0x80) {
      quoted.append("\\x%02x".formatted(letter));
    } else if (Character.isBmpCodePoint(letter)) {
      quoted.append("\\u%04x".formatted(letter));
    } else {
      quoted.append("\\U%08x".formatted(letter));
    }
  }

  private static boolean isPrintable(int letter) {
    return switch (Character.getType(letter)) {
      case Character.CONTROL, Character.FORMAT, Character.PRIVATE_USE, Character.UNASSIGNED ->
          false;
      default -> letter == ' ' || !Character.isSpaceChar(letter);
    };
  }
}
