package io.kvorum.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A token in a file as people and editors save it: the first line that says something. */
public final class TokenFile {
  private TokenFile() {}

  /**
   * The token as it is now.
   *
   * @throws IOException when it cannot be read or holds no token
   */
  public static String read(Path file) throws IOException {
    return BomDecoder.decode(Files.readAllBytes(file))
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .findFirst()
        .orElseThrow(() -> new IOException(file + " is empty"));
  }
}
