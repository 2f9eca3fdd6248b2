package io.kvorum.server.config;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Detects arguments and environment variables that were corrupted by decoding. Java decodes them in
 * the encoding of the process's locale, and substitutes {@link #REPLACEMENT} for characters that
 * the encoding lacks. The launcher sets a UTF-8 locale, but the container image runs Java directly,
 * and some systems have no such locale.
 */
public final class ArgumentEncodingCheck {
  private static final char REPLACEMENT = '\uFFFD';

  private ArgumentEncodingCheck() {}

  /**
   * Returns an error message if an argument or variable was corrupted.
   *
   * @param encoding the encoding of the locale
   */
  public static Optional<String> check(
      List<String> arguments, Map<String, String> variables, Charset encoding) {
    if (encoding.equals(StandardCharsets.UTF_8)) {
      return Optional.empty();
    }
    Stream<String> names =
        variables.entrySet().stream()
            .filter(
                variable ->
                    variable.getKey().startsWith("ETCD_")
                        || variable.getKey().startsWith("KVORUM_"))
            .filter(variable -> variable.getValue().indexOf(REPLACEMENT) >= 0)
            .map(Map.Entry::getKey)
            .sorted();
    return Stream.concat(
            arguments.stream()
                .filter(argument -> argument.indexOf(REPLACEMENT) >= 0)
                .map(argument -> argument.split("=", 2)[0]),
            names)
        .findFirst()
        .map(
            what ->
                what
                    + " contains characters that the locale of this process cannot represent"
                    + " (encoding "
                    + encoding
                    + "); set LC_ALL to C.UTF-8 or another UTF-8 locale of this system");
  }
}
