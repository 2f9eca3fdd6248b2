package io.kvorum.server.config;

import io.kvorum.client.GoValues;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;

/** Values as Go writes them. */
public final class GoSyntax {
  private GoSyntax() {}

  /** Null when it is none of Go's words. */
  public static Boolean bool(String text) {
    return GoValues.bool(text);
  }

  /**
   * A whole number, decimal or with prefix 0x, 0o, 0b.
   *
   * @throws IllegalArgumentException "value out of range", or a NumberFormatException with "parse error"
   */
  static long integer(String text, BigInteger low, BigInteger high) {
    BigInteger value = integer(text);
    if (value.compareTo(low) < 0) {
      throw low.signum() == 0 ? new NumberFormatException("parse error") : new IllegalArgumentException("value out of range");
    }
    if (value.compareTo(high) > 0) {
      throw new IllegalArgumentException("value out of range");
    }
    return value.longValue();
  }

  /** Parses a whole number of any size. */
  static BigInteger integer(String text) {
    String digits = text.replace("_", "");
    boolean negative = digits.startsWith("-");
    if (negative || digits.startsWith("+")) {
      digits = digits.substring(1);
    }
    int radix = 10;
    if (digits.length() > 1 && digits.charAt(0) == '0') {
      radix = switch (Character.toLowerCase(digits.charAt(1))) {
        case 'x' -> 16;
        case 'b' -> 2;
        default -> 8;
      };
      digits = digits.substring("xXbBoO".indexOf(digits.charAt(1)) < 0 ? 1 : 2);
    }
    BigInteger value;
    try {
      if (digits.isEmpty() || !Character.isLetterOrDigit(digits.charAt(0))) {
        throw new NumberFormatException();
      }
      value = new BigInteger(digits, radix);
    } catch (NumberFormatException e) {
      throw new NumberFormatException("parse error");
    }
    return negative ? value.negate() : value;
  }

  /**
   * A duration such as {@code 1h15m30.5s}.
   *
   * @throws IllegalArgumentException "parse error"
   */
  public static Duration duration(String text) {
    return GoValues.duration(text);
  }

  /** As Go prints a duration. */
  public static String text(Duration duration) {
    long nanos = duration.toNanos();
    if (nanos == 0) {
      return "0s";
    }
    if (Math.abs(nanos) < 1_000) {
      return nanos + "ns";
    }
    if (Math.abs(nanos) < 1_000_000_000L) {
      boolean micros = Math.abs(nanos) < 1_000_000;
      return BigDecimal.valueOf(nanos, micros ? 3 : 6).stripTrailingZeros().toPlainString() + (micros ? "\u00b5s" : "ms");
    }
    StringBuilder out = new StringBuilder();
    long seconds = nanos / 1_000_000_000L;
    if (Math.abs(seconds) >= 3600) {
      out.append(seconds / 3600).append('h');
    }
    if (Math.abs(seconds) >= 60) {
      out.append(seconds % 3600 / 60).append('m');
    }
    BigDecimal left = BigDecimal.valueOf(nanos % 60_000_000_000L, 9).stripTrailingZeros();
    return out.append(left.signum() == 0 ? "0" : left.toPlainString()).append('s').toString();
  }

  /** As %q prints it. */
  static String quote(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("\t", "\\t") + '"';
  }
}
