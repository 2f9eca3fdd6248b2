package io.kvorum.client;

import io.grpc.Metadata;
import java.util.HexFormat;
import java.util.random.RandomGenerator;

/**
 * The random id of a history: of all revisions since a cluster was founded, restored, imported or
 * forced to continue alone. The cluster id cannot serve for this, because equal URLs and tokens
 * give equal cluster ids.
 *
 * <p>A cluster that an older release founded gets its id late, while it is running. The lowest bit
 * marks such an id, so that a client does not mistake the upgrade for a restore.
 */
public final class HistoryId {
  /** A request with this metadata key, of any value, gets the id in the response metadata. */
  public static final Metadata.Key<String> HEADER =
      Metadata.Key.of("kvorum-history", Metadata.ASCII_STRING_MARSHALLER);

  private static final String ODD_DIGITS = "13579bdf";

  private HistoryId() {}

  /** Returns an id for a history that begins now. It is never 0. */
  public static long forNewHistory(RandomGenerator random) {
    return random.nextLong(1, Long.MAX_VALUE) << 1;
  }

  /** Returns an id for a history that has been running without one. */
  public static long forRunningHistory(RandomGenerator random) {
    return random.nextLong() | 1;
  }

  /** Returns 16 hexadecimal digits, or the empty string for 0, which means unknown. */
  public static String format(long id) {
    return id == 0 ? "" : HexFormat.of().toHexDigits(id);
  }

  /** Returns whether an id came from {@link #forRunningHistory}. */
  public static boolean isLate(long id) {
    return (id & 1) != 0;
  }

  /** Returns whether a formatted id came from {@link #forRunningHistory}. */
  static boolean isLate(String id) {
    return ODD_DIGITS.indexOf(id.charAt(id.length() - 1)) >= 0;
  }
}
