package io.kvorum.client;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Text as editors save it: UTF-8, or what a byte-order mark says. */
final class BomDecoder {
  private static final char MARK = '\uFEFF';

  private BomDecoder() {}

  /** The text without its mark. */
  static String decode(byte[] content) {
    String text = new String(content, encoding(content));
    return !text.isEmpty() && text.charAt(0) == MARK ? text.substring(1) : text;
  }

  private static Charset encoding(byte[] content) {
    for (Charset wide : new Charset[] {StandardCharsets.UTF_16BE, StandardCharsets.UTF_16LE}) {
      byte[] mark = String.valueOf(MARK).getBytes(wide);
      if (content.length >= mark.length && content[0] == mark[0] && content[1] == mark[1]) {
        return wide;
      }
    }
    return StandardCharsets.UTF_8;
  }
}
