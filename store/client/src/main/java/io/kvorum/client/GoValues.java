package io.kvorum.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;

/** Parses values of flags as Go does. */
public final class GoValues {
  private static final Map<String, Long> UNIT_NANOS =
      Map.of(
          "ns",
          1L,
          "us",
          1_000L,
          "µs",
          1_000L,
          "μs",
          1_000L,
          "ms",
          1_000_000L,
          "s",
          1_000_000_000L,
          "m",
          60_000_000_000L,
          "h",
          3_600_000_000_000L);

  private GoValues() {}

  /** Returns null if the text is not a boolean. */
  public static Boolean bool(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> Boolean.TRUE;
      case "0", "f", "F", "false", "FALSE", "False" -> Boolean.FALSE;
      default -> null;
    };
  }

  /**
   * A duration such as {@code 1h15m30.5s}.
   *
   * @throws IllegalArgumentException "parse error"
   */
  public static Duration duration(String text) {
    String rest = text;
    boolean negative = rest.startsWith("-");
    if (negative || rest.startsWith("+")) {
      rest = rest.substring(1);
    }
    if (rest.equals("0")) {
      return Duration.ZERO;
    }
    if (rest.isEmpty()) {
      throw new IllegalArgumentException("parse error");
    }
    BigDecimal nanos = BigDecimal.ZERO;
    while (!rest.isEmpty()) {
      int digits = span(rest, 0, true);
      int end = span(rest, digits, false);
      Long unit = UNIT_NANOS.get(rest.substring(digits, end));
      if (digits == 0 || unit == null || rest.substring(0, digits).equals(".")) {
        throw new IllegalArgumentException("parse error");
      }
      try {
        nanos =
            nanos.add(new BigDecimal(rest.substring(0, digits)).multiply(BigDecimal.valueOf(unit)));
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException("parse error");
      }
      rest = rest.substring(end);
    }
    if (nanos.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new IllegalArgumentException("parse error");
    }
    return Duration.ofNanos(negative ? -nanos.longValue() : nanos.longValue());
  }

  private static int span(String text, int from, boolean number) {
    int i = from;
    while (i < text.length()
        && (Character.isDigit(text.charAt(i)) || text.charAt(i) == '.') == number) {
      i++;
    }
    return i;
  }
}
