package io.kvorum.operator.event;

import java.nio.charset.StandardCharsets;

/** Texts of others on their way into logs, Events, warnings and statuses. */
public final class Text {
  private Text() {}

  /**
   * As one line that shows what is in it: line breaks and other control characters, and what turns
   * the direction of writing, become {@code ?}.
   */
  public static String shown(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}\\u2028\\u2029]", "?");
  }

  /** Its beginning, in at most so many bytes of UTF-8 and without half a character at the end. */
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
