package io.kvorum.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and prints the times that commands take. */
public final class PointInTime {
  /** The accepted forms, for help texts and errors. */
  public static final String FORMS =
      "an age such as 20m or 2d, a local time such as '2026-12-31 11:07', or RFC 3339";

  /** Stands for a zone whose rules are unknown. Times are printed in UTC then. */
  private static final ZoneId UNKNOWN_ZONE = ZoneId.of("UT");

  private static final Path ZONE_FILES = Path.of("/usr/share/zoneinfo");
  private static final Pattern POSIX_ZONE =
      Pattern.compile("(?:[A-Za-z]{3,}|<[-+\\w]{3,}>)([-+]?)(0?\\d|1[0-7])(:[0-5]\\d)?");
  private static final Pattern AGE = Pattern.compile("(?=\\d)(\\d+d)?(\\d.*[hms])?");
  private static final Pattern TIME =
      Pattern.compile("(?i)(?:([-\\d]{10})[T ])?(\\d\\d?:[\\d:.]+) ?(Z|UTC|GMT|[-+][\\d:]+)?");

  private PointInTime() {}

  /** Returns a clock with which a local time means the same as for date(1), or is refused. */
  public static Clock systemClock() {
    return Clock.system(zone(System.getenv("TZ"), ZoneId.systemDefault(), ZONE_FILES));
  }

  /** As for the C library, the variable may also name a file, relative to the tz database. */
  static ZoneId zone(String variable, ZoneId jdk, Path database) {
    ZoneId named = zone(variable, jdk);
    if (variable == null || !named.equals(UNKNOWN_ZONE)) {
      return named;
    }
    return zoneOfFile(variable.replaceFirst("^:", ""), database);
  }

  /** Returns the zone of the database's file to which a file links, or of which it is a copy. */
  private static ZoneId zoneOfFile(String file, Path database) {
    try {
      Path real = database.resolve(file).toRealPath();
      ZoneId linked = zone(real.toString(), UNKNOWN_ZONE);
      if (linked.equals(UNKNOWN_ZONE) && Files.isRegularFile(real)) {
        for (String name : new TreeSet<>(ZoneId.getAvailableZoneIds())) {
          Path known = database.resolve(name);
          if (Files.isRegularFile(known) && Files.mismatch(real, known) < 0) {
            return ZoneId.of(name);
          }
        }
      }
      return linked;
    } catch (IOException | InvalidPathException unreadable) {
      return UNKNOWN_ZONE;
    }
  }

  /** The JDK reads POSIX offsets with the opposite sign, and paths and rules as a fixed offset. */
  static ZoneId zone(String variable, ZoneId jdk) {
    String name = variable == null ? jdk.getId() : variable.replaceFirst("^:?(.*/zoneinfo/)?", "");
    Matcher posix = POSIX_ZONE.matcher(name);
    if (ZoneId.getAvailableZoneIds().contains(name)) {
      return ZoneId.of(name);
    } else if (name.matches("EST|MST|HST")) {
      // The JDK omits these zones of the tz database. Its other short ids are not in that database.
      return ZoneId.of(name, ZoneId.SHORT_IDS);
    } else if (variable != null && posix.matches()) {
      int minutes = posix.group(3) == null ? 0 : Integer.parseInt(posix.group(3).substring(1));
      int sign = posix.group(1).equals("-") ? 1 : -1;
      return ZoneOffset.ofHoursMinutes(sign * Integer.parseInt(posix.group(2)), sign * minutes);
    }
    return name.isEmpty() ? ZoneOffset.UTC : UNKNOWN_ZONE;
  }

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
      String typed = text.trim();
      String units = " ?(?:(d)ays?|(h)(?:ou)?rs?|(m)in(?:ute)?s?|(s)ec(?:ond)?s?) ?";
      Matcher age = AGE.matcher(typed.replaceFirst(" ago$", "").replaceAll(units, "$1$2$3$4"));
      Matcher time = TIME.matcher(typed);
      if (age.matches()) {
        return clock.instant().minus(part(age.group(1))).minus(part(age.group(2)));
      } else if (typed.matches("@?\\d{10}")) {
        return Instant.ofEpochSecond(Long.parseLong(typed.replace("@", "")));
      } else if (!time.matches()) {
        throw new DateTimeException("unknown form");
      }
      ZoneId zone =
          time.group(3) == null
              ? clock.getZone()
              : ZoneId.of(time.group(3).toUpperCase(Locale.ROOT));
      var day = time.group(1) == null ? LocalDate.now(clock.withZone(zone)) : time.group(1);
      local = LocalDateTime.parse(day + "T" + time.group(2).replaceFirst("^\\d:", "0$0"));
      if (time.group(3) != null) {
        return local.atZone(zone).toInstant();
      }
    } catch (DateTimeException | IllegalArgumentException e) {
      throw new IllegalArgumentException(option + " must be " + FORMS + ", not " + text, e);
    }
    if (clock.getZone().equals(UNKNOWN_ZONE)) {
      throw new IllegalArgumentException(
          option + " needs an offset such as +01:00, or a region such as Europe/Berlin in TZ");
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

  private static Duration part(String text) {
    return text == null ? Duration.ZERO : duration(text);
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
