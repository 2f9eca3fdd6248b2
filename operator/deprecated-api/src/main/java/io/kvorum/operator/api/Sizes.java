package io.kvorum.operator.api;

import java.util.Locale;

/** Formats byte counts for statuses and messages. */
public final class Sizes {
  private static final String[] UNITS = {"", "Ki", "Mi", "Gi", "Ti", "Pi"};

  private Sizes() {}

  /** Returns the size with a binary unit, such as "312Mi" or "1.5Gi", rounded as in the console. */
  public static String text(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1024 && unit < UNITS.length - 1) {
      value /= 1024;
      unit++;
    }
    return String.format(
        Locale.ROOT, value < 10 && unit > 0 ? "%.1f%s" : "%.0f%s", value, UNITS[unit]);
  }

  /** Rounds down to two significant digits. */
  public static long coarse(long bytes) {
    long unit = 1;
    while (bytes / unit >= 100) {
      unit *= 10;
    }
    return bytes / unit * unit;
  }
}
