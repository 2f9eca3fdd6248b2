package io.kvorum.server.maintenance;

import io.kvorum.server.duty.Duties;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Schedules duties that only the leader performs. Each member counts its running time across
 * restarts, and a duty that becomes due on a follower stays due until that member leads.
 */
public record LeaderSchedule(
    Duties duties, Executor thread, DutyProgress progress, BooleanSupplier leads) {
  private static final long POLL_MILLIS = 10_000;
  private static final long RETRY_MILLIS = 300_000;

  /** Starts a duty whose progress has this key in {@link DutyProgress}. */
  public void every(String name, long key, long millis, Runnable task) {
    LongSupplier now = () -> TimeUnit.NANOSECONDS.toMillis(duties.clock().nanoTime());
    long[] saved = progress.get(key);
    AtomicLong last = new AtomicLong(now.getAsLong() - (saved.length == 0 ? 0 : saved[0]));
    LongSupplier waited = () -> Math.min(millis, now.getAsLong() - last.get());
    progress.track(key, () -> new long[] {waited.getAsLong()});
    Callable<Long> step =
        () -> {
          if (!leads.getAsBoolean()) {
            return Math.min(millis, POLL_MILLIS);
          }
          task.run();
          last.set(now.getAsLong());
          return millis;
        };
    duties.repeat(name, thread, millis - waited.getAsLong(), Math.min(millis, RETRY_MILLIS), step);
  }
}
