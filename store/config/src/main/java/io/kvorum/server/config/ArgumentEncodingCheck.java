package io.kvorum.server.config;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Names and folders that cannot be what the caller wrote. Java reads arguments and variables in the
 * encoding of the process' locale and puts {@link #LOST} where that has no such letter; the
 * launcher gives it a locale of UTF-8, but in an image Java is called directly, and some systems
 * have no such locale.
 */
public final class ArgumentEncodingCheck {
  private static final char LOST = '\uFFFD';

  private ArgumentEncodingCheck() {}

  /**
   * Why this must not start.
   *
   * @param encoding of the locale
   * @return empty when nothing is lost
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
            .filter(variable -> variable.getValue().indexOf(LOST) >= 0)
            .map(Map.Entry::getKey)
            .sorted();
    return Stream.concat(
            arguments.stream()
                .filter(argument -> argument.indexOf(LOST) >= 0)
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
