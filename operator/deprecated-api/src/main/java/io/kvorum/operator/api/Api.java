package io.kvorum.operator.api;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names and number formats that all kinds share. */
public final class Api {
  /** API group of all kinds. */
  public static final String GROUP = "kvorum.io";

  /** First version of the group. */
  public static final String VERSION = "v1alpha1";

  /** Finalizer of clusters and members. */
  public static final String FINALIZER = "kvorum.io/protect";

  /** Longest object name in Kubernetes. */
  public static final int NAME = 253;

  /** Longest message in a status. */
  public static final int MESSAGE = 2048;

  /** A duration as Kubernetes users write it: whole numbers of ms, s, m or h, e.g. {@code 1h30m}. */
  public static final String DURATION = "^([0-9]{1,6}(ms|s|m|h))+$";

  /** Value of a label. */
  public static final String LABEL = "^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$";

  /** A bucket's name, as the store's backup commands take it. */
  public static final String BUCKET = "^[A-Za-z0-9][A-Za-z0-9._-]{1,220}[A-Za-z0-9]$";

  /** Where in a bucket, as the store's backup commands take it; the operator takes slashes off both ends. */
  public static final String PREFIX = "^/*([A-Za-z0-9_.-]+(/[A-Za-z0-9_.-]+)*)?/*$";

  /** One line of text. */
  public static final String LINE = "^[^\\x00-\\x1f\\x7f]*$";

  private static final Pattern PART = Pattern.compile("([0-9]{1,6})(ms|s|m|h)");

  private Api() {}

  /** The duration that {@link #DURATION} describes; an illegal text is an {@link IllegalArgumentException}. */
  public static Duration duration(String text) {
    if (!text.matches(DURATION)) {
      throw new IllegalArgumentException("not a duration: " + text);
    }
    Duration sum = Duration.ZERO;
    Matcher part = PART.matcher(text);
    while (part.find()) {
      long number = Long.parseLong(part.group(1));
      sum = sum.plus(switch (part.group(2)) {
        case "ms" -> Duration.ofMillis(number);
        case "s" -> Duration.ofSeconds(number);
        case "m" -> Duration.ofMinutes(number);
        default -> Duration.ofHours(number);
      });
    }
    return sum;
  }

  /** An id of a member or cluster as statuses show it: lower-case hexadecimal without leading zeros, empty for 0. */
  public static String id(long id) {
    return id == 0 ? "" : Long.toHexString(id);
  }

  /** The id behind {@link #id(long)}; 0 for an empty text. */
  public static long id(String text) {
    return text.isEmpty() ? 0 : Long.parseUnsignedLong(text, 16);
  }

  /** A moment as statuses show it: ISO 8601 in UTC, whole milliseconds. */
  public static String time(Instant moment) {
    return moment.truncatedTo(ChronoUnit.MILLIS).toString();
  }

  /** The moment behind {@link #time(Instant)}; empty for an empty text. */
  public static Optional<Instant> time(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(Instant.parse(text));
  }

  /** A constant as statuses and Events show it: QUORUM_LOST as QuorumLost. */
  public static String word(Enum<?> constant) {
    StringBuilder text = new StringBuilder();
    for (String part : constant.name().split("_")) {
      text.append(part.charAt(0)).append(part.substring(1).toLowerCase(Locale.ROOT));
    }
    return text.toString();
  }

  public static String orEmpty(String text) {
    return text == null ? "" : text;
  }
}
