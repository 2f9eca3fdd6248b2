package io.kvorum.operator.shared.objects;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The first two numbers of a Kvorum version. All its patch versions read the same data. */
public record MinorVersion(int major, int minor) implements Comparable<MinorVersion> {
  /** The earliest version whose members, agents and Jobs this operator runs. */
  public static final MinorVersion OLDEST_SUPPORTED = new MinorVersion(0, 8);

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

  /** Whether the text is a version before {@link #OLDEST_SUPPORTED}. */
  public static boolean isTooOld(String version) {
    return parse(version).filter(minor -> minor.isBefore(OLDEST_SUPPORTED)).isPresent();
  }

  /** Returns the earliest supported version that this one can follow, which may be this one. */
  public MinorVersion earliestPredecessor() {
    MinorVersion previous = new MinorVersion(major, Math.max(0, minor - 1));
    return previous.isBefore(OLDEST_SUPPORTED) ? this : previous;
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
