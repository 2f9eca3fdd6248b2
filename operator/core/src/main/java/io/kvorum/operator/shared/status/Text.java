package io.kvorum.operator.shared.status;

import java.nio.charset.StandardCharsets;

/** Sanitizes untrusted text for logs, Events, warnings and statuses. */
public final class Text {
  private Text() {}

  /** Replaces line breaks, other control characters and text direction marks with {@code ?}. */
  public static String shown(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}\\u2028\\u2029]", "?");
  }

  /** Truncates the text to a number of UTF-8 bytes, without splitting a character. */
  public static String bytes(String text, int limit) {
    byte[] all = text.getBytes(StandardCharsets.UTF_8);
    if (all.length <= limit) {
      return text;
    }
    int end = limit;
    while (end > 0 && (all[end] & 0xC0) == 0x80) {
      end--;
    }
    return new String(all, 0, end, StandardCharsets.UTF_8);
  }
}
