package io.kvorum.operator.shared.objects;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The first two numbers of a Kvorum version. All its patch versions read the same data. */
public record MinorVersion(int major, int minor) implements Comparable<MinorVersion> {
  /** The first release that reports its own number. Those before it all report 0.1.0. */
  public static final MinorVersion V0_4 = new MinorVersion(0, 4);

  public static final MinorVersion FIRST = new MinorVersion(0, 1);

  private static final Pattern NUMBERS = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.\\d{1,4}.*");
  private static final Comparator<MinorVersion> ORDER =
      Comparator.comparingInt(MinorVersion::major).thenComparingInt(MinorVersion::minor);

  /** Returns empty if the text is not a version. */
  public static Optional<MinorVersion> parse(String version) {
    Matcher numbers = NUMBERS.matcher(version);
    return numbers.matches()
        ? Optional.of(
            new MinorVersion(
                Integer.parseInt(numbers.group(1)), Integer.parseInt(numbers.group(2))))
        : Optional.empty();
  }

  /** Returns the earliest version that this one can follow directly, which may be this one. */
  public MinorVersion earliestPredecessor() {
    if (equals(V0_4) || equals(FIRST)) {
      return FIRST;
    }
    return new MinorVersion(major, Math.max(0, minor - 1));
  }

  public boolean isBefore(MinorVersion other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(MinorVersion other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return major + "." + minor + ".0";
  }
}
