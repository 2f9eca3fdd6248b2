package io.kvorum.client;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/**
 * Decodes text as editors save it: in the encoding that its byte-order mark names, or else UTF-8.
 */
final class BomDecoder {
  private static final char MARK = '\uFEFF';

  private BomDecoder() {}

  /** Returns the text without the byte-order mark. */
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
