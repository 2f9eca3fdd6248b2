package io.kvorum.client;

import java.io.IOException;
import java.nio.file.Path;

/** Reads a token from a file. The token is the first line that is not blank. */
public final class TokenFile {
  private TokenFile() {}

  /**
   * Returns the current token.
   *
   * @throws IOException if the file cannot be read or contains no token
   */
  public static String read(Path file) throws IOException {
    String token =
        BomDecoder.decode(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX))
            .lines()
            .map(String::strip)
            .filter(line -> !line.isEmpty())
            .findFirst()
            .orElseThrow(() -> new IOException(file + " is empty"));
    // gRPC would log a token that is no valid header.
    if (!token.matches("[ -~]*")) {
      throw new IOException(file + " must contain a token of printable ASCII characters");
    }
    return token;
  }
}
