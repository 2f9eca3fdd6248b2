package io.kvorum.server.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;

/** Writes a prefix into an error, a label or a table. Different prefixes get different texts. */
public final class PrefixText {
  private PrefixText() {}

  /** Returns plain UTF-8 as it is, and anything else with C escapes. */
  public static String of(ByteString prefix) {
    String text = prefix.toStringUtf8();
    return prefix.isValidUtf8() && text.codePoints().allMatch(PrefixText::isPlain)
        ? text
        : TextFormat.escapeBytes(prefix);
  }

  private static boolean isPlain(int letter) {
    return switch (Character.getType(letter)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> letter != '\\' && letter != '"';
    };
  }
}
