package io.kvorum.server.cluster;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An etcd version without the patch number. */
public record MinorVersion(int major, int minor) implements Comparable<MinorVersion> {
  private static final Pattern TEXT =
      Pattern.compile("(0|[1-9]\\d{0,8})\\.(0|[1-9]\\d{0,8})(?:\\.(0|[1-9]\\d{0,8}))?");

  /** Parses X.Y or X.Y.Z. Returns null for any other text. */
  public static MinorVersion parse(String version) {
    Matcher matcher = TEXT.matcher(version);
    return matcher.matches()
        ? new MinorVersion(Integer.parseInt(matcher.group(1)), Integer.parseInt(matcher.group(2)))
        : null;
  }

  /** Returns the previous minor version, which is the only valid downgrade target. */
  public MinorVersion below() {
    return new MinorVersion(major, minor - 1);
  }

  /** Returns the version in its stored form, such as {@code 3.7.0}. */
  public String full() {
    return this + ".0";
  }

  @Override
  public int compareTo(MinorVersion other) {
    return Comparator.comparingInt(MinorVersion::major)
        .thenComparingInt(MinorVersion::minor)
        .compare(this, other);
  }

  @Override
  public String toString() {
    return major + "." + minor;
  }
}
