package io.kvorum.client.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Decodes text as editors save it: UTF-8 with or without a byte-order mark, or UTF-16 with one. The
 * result never begins with that mark.
 */
public final class TextDecoder {
  private TextDecoder() {}

  /** Decodes content whose comments may have any encoding. Invalid bytes become U+FFFD. */
  public static String decode(byte[] content) {
    try {
      return decode(content, CodingErrorAction.REPLACE);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /**
   * Decodes content that must be text throughout.
   *
   * @throws CharacterCodingException if it has another encoding
   */
  public static String decodeStrictly(byte[] content) throws IOException {
    return decode(content, CodingErrorAction.REPORT);
  }

  @SuppressWarnings("deprecation") // An application's Commons IO may be too old for the builder.
  private static String decode(byte[] content, CodingErrorAction onInvalid) throws IOException {
    try (BOMInputStream in =
        new BOMInputStream(
            new ByteArrayInputStream(content),
            ByteOrderMark.UTF_8,
            ByteOrderMark.UTF_16BE,
            ByteOrderMark.UTF_16LE)) {
      Charset encoding =
          in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : StandardCharsets.UTF_8;
      return encoding
          .newDecoder()
          .onMalformedInput(onInvalid)
          .decode(ByteBuffer.wrap(in.readAllBytes()))
          .toString();
    }
  }
}
