package io.kvorum.client;

import com.google.protobuf.ByteString;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The limits of a service's entry. Writers refuse an entry beyond them, and readers skip it, so
 * that one service cannot exhaust the memory of those who read all services.
 */
public final class EntryLimits {
  /** The size of the longest key, with its prefix. */
  public static final int KEY_BYTES_MAX = 1_024;

  /** The size of the longest value. */
  public static final int VALUE_BYTES_MAX = 32 << 10;

  /** The most fields in the metadata, including the named ports. */
  public static final int METADATA_FIELDS_MAX = 512;

  /** The most named ports. */
  public static final int PORTS_MAX = 256;

  private static final Pattern UNUSUAL = Pattern.compile("[^ -~]");

  private EntryLimits() {}

  /** Returns the limit that a pair exceeds, as a clause. It never parses an oversized value. */
  public static Optional<String> violation(ByteString key, ByteString value) {
    return ofSizes(key, value)
        .or(() -> ServiceEntry.parseAnySize(value.toStringUtf8()).flatMap(EntryLimits::ofFields));
  }

  /**
   * Checks a value that is about to be written. One that is not an entry has no limits.
   *
   * @throws IllegalArgumentException if it is an entry that readers would skip
   */
  public static void check(ByteString key, ByteString value) {
    Optional<String> violation = violation(key, value);
    if (violation.isPresent() && ServiceEntry.parseAnySize(value.toStringUtf8()).isPresent()) {
      throw new IllegalArgumentException(
          "cannot register " + printable(key) + ", because " + violation.get());
    }
  }

  /** Returns the start of a key for a log, with a question mark for each unusual character. */
  static String printable(ByteString key) {
    String start = key.substring(0, Math.min(key.size(), KEY_BYTES_MAX)).toStringUtf8();
    return UNUSUAL.matcher(start).replaceAll("?");
  }

  private static Optional<String> ofSizes(ByteString key, ByteString value) {
    return exceeds("key", key.size(), "bytes", KEY_BYTES_MAX)
        .or(() -> exceeds("value", value.size(), "bytes", VALUE_BYTES_MAX));
  }

  static Optional<String> ofFields(ServiceEntry entry) {
    long ports =
        entry.metadata().keySet().stream()
            .filter(name -> name.startsWith(ServiceEntry.PORT_PREFIX))
            .count();
    return exceeds("metadata", ports, "named ports", PORTS_MAX)
        .or(() -> exceeds("metadata", entry.metadata().size(), "fields", METADATA_FIELDS_MAX));
  }

  private static Optional<String> exceeds(String part, long count, String unit, int limit) {
    return count <= limit
        ? Optional.empty()
        : Optional.of("its " + part + " has " + count + " " + unit + ", and the limit is " + limit);
  }
}
