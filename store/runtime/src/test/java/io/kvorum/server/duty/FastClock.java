package io.kvorum.server.duty;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A clock that moves only when a test advances it, and then runs each due duty once. */
public final class FastClock implements DutyClock {
  private record Wait(ScheduledExecutorService timer, FutureTask<?> run, long dueNanos) {}

  private final Map<Runnable, Wait> waiting = new HashMap<>();
  private final Set<Runnable> running = new HashSet<>();
  private volatile long nanos;
  private volatile Instant origin = Instant.parse("2021-03-01T00:00:00Z");

  @Override
  public Instant instant() {
    return origin.plusNanos(nanos);
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  /** Changes only the wall clock. */
  public synchronized void jump(Duration by) {
    origin = origin.plus(by);
  }

  @Override
  public synchronized Future<?> schedule(
      ScheduledExecutorService timer, Runnable task, long delayMillis) {
    FutureTask<?> run = new FutureTask<>(task, null);
    waiting.put(task, new Wait(timer, run, nanos + TimeUnit.MILLISECONDS.toNanos(delayMillis)));
    if (running.remove(task) && running.isEmpty()) {
      notifyAll();
    }
    return run;
  }

  /** Returns when each duty that became due has run, and has been scheduled again. */
  public synchronized void advance(Duration by) throws InterruptedException {
    nanos += by.toNanos();
    runDueWithin(Duration.ZERO);
  }

  /** Runs the duties that are due soon, but lets no time pass. */
  public synchronized void runDueWithin(Duration soon) throws InterruptedException {
    waiting.values().removeIf(wait -> wait.timer.isShutdown() || wait.run.isCancelled());
    start(nanos + soon.toNanos());
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
    while (!running.isEmpty() && deadline - System.nanoTime() > 0) {
      wait(10_000);
      if (!running.isEmpty()) {
        // A duty may wait for a lost proposal, whose timeout is another duty.
        start(nanos + TimeUnit.MILLISECONDS.toNanos(200));
      }
    }
    assertThat(running).as("duties that have not finished").isEmpty();
  }

  private void start(long dueNanos) {
    waiting.forEach((task, wait) -> {
      if (wait.dueNanos <= dueNanos && running.add(task)) {
        wait.timer.execute(wait.run);
      }
    });
  }
}
