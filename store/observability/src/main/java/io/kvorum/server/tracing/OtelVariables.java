package io.kvorum.server.tracing;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Splitter;
import io.kvorum.server.logging.Log;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads variables by OpenTelemetry's rules: an empty one counts as unset, and so does an invalid
 * one, after a warning. The warning omits the value, which may be a credential.
 */
final class OtelVariables {
  private static final Log LOG = Log.of(OtelVariables.class);

  private final Map<String, String> environment;

  OtelVariables(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Returns the name of the variable for an exporter option: its form for traces, if set. */
  String exporter(String option) {
    String forTraces = "OTEL_EXPORTER_OTLP_TRACES_" + option;
    return text(forTraces).isPresent() ? forTraces : "OTEL_EXPORTER_OTLP_" + option;
  }

  Optional<String> text(String name) {
    return Optional.ofNullable(environment.get(name)).map(String::strip).filter(v -> !v.isEmpty());
  }

  /** Reads a variable with a parser that throws IllegalArgumentException for an invalid value. */
  <T> Optional<T> parse(String name, String expected, Function<String, T> parser) {
    try {
      return text(name).map(parser);
    } catch (IllegalArgumentException invalid) {
      LOG.warn("tracing ignores an invalid variable", "variable", name, "expected", expected);
      return Optional.empty();
    }
  }

  Optional<String> oneOf(String name, String... choices) {
    return parse(
        name,
        "one of " + String.join(", ", choices),
        text -> {
          String choice = text.toLowerCase(Locale.ROOT);
          checkArgument(List.of(choices).contains(choice));
          return choice;
        });
  }

  boolean isTrue(String name) {
    return oneOf(name, "true", "false").orElse("false").equals("true");
  }

  Optional<Integer> number(String name, int min, int max) {
    return parse(
        name,
        "an integer from " + min + " to " + max,
        text -> {
          int number = Integer.parseInt(text);
          checkArgument(number >= min && number <= max);
          return number;
        });
  }

  /** Reads milliseconds, where 0 means the longest timeout. */
  Optional<Duration> timeout(String name) {
    return number(name, 0, Integer.MAX_VALUE)
        .map(millis -> Duration.ofMillis(millis == 0 ? Integer.MAX_VALUE : millis));
  }

  /** Parses {@code KEY=VALUE,...} with percent-encoding. A plus sign, as in base64, is kept. */
  static Map<String, String> pairs(String text) {
    Map<String, String> pairs = new LinkedHashMap<>();
    for (String pair : Splitter.on(',').trimResults().omitEmptyStrings().split(text)) {
      int equals = pair.indexOf('=');
      checkArgument(equals > 0);
      pairs.put(decode(pair.substring(0, equals)), decode(pair.substring(equals + 1)));
    }
    return pairs;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text.strip().replace("+", "%2B"), StandardCharsets.UTF_8);
  }
}
