package io.kvorum.client;

import io.kvorum.client.text.TextDecoder;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** Reads a text file of limited size, in any encoding that {@link TextDecoder} knows. */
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
      return TextDecoder.decodeStrictly(LimitedInput.read(file, bytesMax));
    } catch (CharacterCodingException e) {
      throw new FileSystemException(
          file.toString(), null, "the file is not UTF-8 text; save it as UTF-8");
    }
  }
}
