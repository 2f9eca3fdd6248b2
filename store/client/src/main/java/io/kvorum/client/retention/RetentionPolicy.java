package io.kvorum.client.retention;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Says which backups the user wants to keep. A backup is kept if either limit covers it.
 *
 * @param keepLast how many runs are kept, or 0 for no such limit
 * @param keepFor how long a backup is kept after it has completed
 */
public record RetentionPolicy(int keepLast, Optional<Duration> keepFor) {
  /** Returns whether {@link #keepFor} covers a backup. */
  public boolean coversAge(Instant completed, Instant now) {
    return keepFor.filter(age -> completed.isAfter(now.minus(age))).isPresent();
  }

  /**
   * Returns the runs that {@link #keepLast} covers. All runs in one period of the schedule count as
   * one, so that a burst of runs does not displace the older ones.
   *
   * @param counts whether a run can displace older ones
   * @param periodStart returns the scheduled time at or before an instant
   */
  public <T> List<T> last(
      List<T> newestFirst,
      Predicate<T> counts,
      Function<T, Instant> taken,
      UnaryOperator<Instant> periodStart) {
    int left = keepLast;
    Instant period = Instant.MAX;
    for (int i = 0; i < newestFirst.size(); i++) {
      T run = newestFirst.get(i);
      if (counts.test(run) && taken.apply(run).isBefore(period)) {
        if (left-- == 0) {
          return newestFirst.subList(0, i);
        }
        period = periodStart.apply(taken.apply(run));
      }
    }
    return newestFirst;
  }
}
