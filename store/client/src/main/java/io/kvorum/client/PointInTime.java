package io.kvorum.client;

import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;

/** Parses and prints the times that commands take. */
public final class PointInTime {
  /** The accepted forms, for help texts and errors. */
  public static final String FORMS =
      "an age such as 20m or 2d, a local time such as '2026-12-31 11:07', or RFC 3339";

  private PointInTime() {}

  /**
   * Parses one of the {@link #FORMS}.
   *
   * @param option names the value in errors
   * @param clock gives the present for an age, and the zone for a local time
   * @throws IllegalArgumentException if the text does not name exactly one instant
   */
  public static Instant parse(String option, String text, Clock clock) {
    LocalDateTime local;
    try {
      String age = text.trim().replaceFirst(" ago$", "");
      if (age.matches("\\d.*[dhms]")) {
        return clock.instant().minus(duration(age));
      }
      String iso = text.trim().replace(' ', 'T');
      if (iso.matches("\\d{4}.*:.*[-+Zz].*")) {
        return OffsetDateTime.parse(iso).toInstant();
      }
      local = LocalDateTime.parse(iso);
    } catch (DateTimeException | IllegalArgumentException e) {
      throw new IllegalArgumentException(option + " must be " + FORMS + ", not " + text, e);
    }
    List<ZoneOffset> offsets = clock.getZone().getRules().getValidOffsets(local);
    if (offsets.size() != 1) {
      throw new IllegalArgumentException(
          String.format(
              "%s %s %s in the time zone %s, because the clocks change then. Add an offset, as in"
                  + " %s",
              option,
              text,
              offsets.isEmpty() ? "does not exist" : "occurs twice",
              clock.getZone(),
              format(local.atZone(clock.getZone()).toInstant(), clock.getZone())));
    }
    return local.toInstant(offsets.get(0));
  }

  /** Parses a duration as Go does, or a number of days of 24 hours, such as {@code 7d}. */
  public static Duration duration(String text) {
    return text.matches("[0-9]{1,5}d")
        ? Duration.ofDays(Long.parseLong(text.substring(0, text.length() - 1)))
        : GoValues.duration(text);
  }

  /** Prints RFC 3339 with the zone's offset, which {@link #parse} reads back in any zone. */
  public static String format(Instant time, ZoneId zone) {
    return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time.atZone(zone));
  }
}
