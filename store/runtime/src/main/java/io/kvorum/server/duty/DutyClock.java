package io.kvorum.server.duty;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The wall clock and the monotonic clock of periodic work. Tests replace it to skip time. */
public interface DutyClock extends InstantSource {
  DutyClock SYSTEM = Instant::now;

  default long nanoTime() {
    return System.nanoTime();
  }

  /** Runs the task on the timer when {@link #nanoTime} has advanced by the delay. */
  default Future<?> schedule(ScheduledExecutorService timer, Runnable task, long delayMillis) {
    // Tasks that are due within the same millisecond share a wakeup at its end.
    var delay = Duration.ofMillis(delayMillis).plusNanos(Math.floorMod(-nanoTime(), 1_000_000));
    return timer.schedule(task, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
  }
}
