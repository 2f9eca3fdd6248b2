package io.kvorum.server.backup;

import io.kvorum.server.backup.repository.PrunePlan;
import java.time.Duration;
import java.time.Instant;

/**
 * Divides time into periods with one full backup each. The periods count from 1970 in UTC, so all
 * hosts agree on them, and the first run after a pause takes the full backup that was missed.
 */
record FullSchedule(Duration every) {
  FullSchedule {
    if (every.toMillis() <= 0) {
      throw new IllegalArgumentException("--full-every must be above 0");
    }
  }

  Instant periodStart(Instant time) {
    long millis = time.toEpochMilli();
    return Instant.ofEpochMilli(millis - Math.floorMod(millis, every.toMillis()));
  }

  /** A backup with a time in the future does not postpone the next one. */
  boolean isDue(Instant previous, Instant now) {
    return previous.isBefore(periodStart(now))
        || previous.isAfter(now.plus(PrunePlan.CLOCK_SKEW_MAX));
  }
}
