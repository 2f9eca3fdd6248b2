package io.kvorum.server.base;

import io.kvorum.client.LimitedInput;
import io.kvorum.client.PasswordFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Reads text files as editors save them: UTF-8 with or without a byte-order mark, or UTF-16 with
 * one.
 */
public final class TextFile {
  private static final byte[] UTF8 = "\uFEFF".getBytes(StandardCharsets.UTF_8);
  private static final byte[] BIG = "\uFEFF".getBytes(StandardCharsets.UTF_16BE);
  private static final byte[] LITTLE = "\uFEFF".getBytes(StandardCharsets.UTF_16LE);

  private TextFile() {}

  /**
   * Returns the text without the byte-order mark.
   *
   * @throws FileSystemException if the file has another encoding, or is too large
   */
  public static String read(Path file) throws IOException {
    try (Reader in =
        new UnicodeReader(
            new ByteArrayInputStream(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX)))) {
      StringWriter text = new StringWriter();
      in.transferTo(text);
      return text.toString();
    } catch (CharacterCodingException e) {
      FileSystemException refused =
          new FileSystemException(
              file.toString(), null, "the file is not UTF-8 text; save it as UTF-8");
      refused.initCause(e);
      throw refused;
    }
  }

  /**
   * Reads a file that contains only a password, and strips the surrounding white space.
   *
   * @throws FileSystemException if the file is empty, as it is after a failed script
   */
  public static String password(Path file) throws IOException {
    return new PasswordFile(file).read();
  }

  /**
   * Removes the byte-order mark for parsers that expect ASCII, such as those for PEM, and converts
   * UTF-16 to UTF-8. Content without a mark is returned unchanged.
   */
  public static byte[] unmarked(byte[] content) {
    if (startsWith(content, BIG) || startsWith(content, LITTLE)) {
      return new String(content, StandardCharsets.UTF_16).getBytes(StandardCharsets.UTF_8);
    }
    return startsWith(content, UTF8)
        ? Arrays.copyOfRange(content, UTF8.length, content.length)
        : content;
  }

  private static boolean startsWith(byte[] content, byte[] mark) {
    return content.length >= mark.length
        && Arrays.equals(content, 0, mark.length, mark, 0, mark.length);
  }
}
