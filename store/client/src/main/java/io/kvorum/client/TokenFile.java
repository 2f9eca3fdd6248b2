package io.kvorum.client;

import io.kvorum.client.text.TextDecoder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads a token from a file. The token is the first line that is neither blank nor a comment. */
public final class TokenFile {
  private static final Pattern COMMENT = Pattern.compile("(^|\\h)#.*", Pattern.DOTALL);

  private TokenFile() {}

  /** Returns all tokens of such a file. Its comments may have any encoding. */
  public static Stream<String> tokens(Path file) throws IOException {
    return tokensIn(text(file));
  }

  /** Returns the decoded content of such a file. */
  public static String text(Path file) throws IOException {
    return TextDecoder.decode(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX));
  }

  /** Returns all tokens in the content of such a file. */
  public static Stream<String> tokensIn(String text) {
    return text.lines()
        .map(line -> COMMENT.matcher(line.strip()).replaceFirst("").strip())
        .filter(line -> !line.isEmpty());
  }

  /**
   * Returns the current token.
   *
   * @throws IOException if the file cannot be read or contains no token
   */
  public static String read(Path file) throws IOException {
    String token = tokens(file).findFirst().orElseThrow(() -> new IOException(file + " is empty"));
    // gRPC would log a token that is no valid header.
    if (!token.matches("[ -~]*")) {
      throw new IOException(file + " must contain a token of printable ASCII characters");
    }
    return token;
  }
}
