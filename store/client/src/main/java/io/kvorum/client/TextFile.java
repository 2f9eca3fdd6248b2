package io.kvorum.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Reads text as editors save it: UTF-8 with or without a byte-order mark, or UTF-16 with one. The
 * result never begins with that mark.
 */
public final class TextFile {
  private TextFile() {}

  /** As {@link #read(Path, int)}, for a file with configuration or credentials. */
  public static String read(Path file) throws IOException {
    return read(file, LimitedInput.TEXT_BYTES_MAX);
  }

  /**
   * Returns the text of a file, a pipe or a device.
   *
   * @throws FileSystemException if it has another encoding, or more than {@code bytesMax} bytes
   */
  public static String read(Path file, int bytesMax) throws IOException {
    try {
      return decode(LimitedInput.read(file, bytesMax), CodingErrorAction.REPORT);
    } catch (CharacterCodingException e) {
      throw new FileSystemException(
          file.toString(), null, "the file is not UTF-8 text; save it as UTF-8");
    }
  }

  /** Decodes content whose comments may have any encoding. Invalid bytes become U+FFFD. */
  public static String decode(byte[] content) {
    try {
      return decode(content, CodingErrorAction.REPLACE);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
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
