package io.kvorum.server.duty;

import io.grpc.StatusRuntimeException;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs the periodic work of a member or an agent, until the timer is shut down. The runs of a duty
 * never overlap. A run that throws is counted, logged and repeated.
 */
public final class Duties implements MetricSource {
  private static final Log LOG = Log.of(Duties.class);
  private static final long LOG_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** Frequent duties run at the multiples of their periods, so that one wakeup serves several. */
  private static final long ALIGNED_MILLIS_MAX = 1_000;

  private final DutyClock clock;
  private final ScheduledExecutorService timer;
  private final Map<String, Duty> byName = new ConcurrentSkipListMap<>();
  private volatile boolean stopping;

  /** Differs between the members of one machine, which must not all collect garbage at once. */
  private final long originMillis;

  /** One run of a duty. */
  public interface Task {
    void run() throws IOException;
  }

  public Duties(DutyClock clock, ScheduledExecutorService timer) {
    this.clock = clock;
    this.originMillis = Math.floorDiv(clock.nanoTime(), 1_000_000);
    this.timer = timer;
  }

  public DutyClock clock() {
    return clock;
  }

  /** Returns the timer, which also serves single timeouts and retries. */
  public ScheduledExecutorService timer() {
    return timer;
  }

  /** Repeats a task that never blocks, on the timer's thread. */
  public void every(String name, long millis, Task task) {
    every(name, timer, millis, millis, task);
  }

  public void every(String name, Executor thread, long firstMillis, long millis, Task task) {
    Callable<Long> step =
        () -> {
          task.run();
          long nowMillis = Math.floorDiv(clock.nanoTime(), 1_000_000) - originMillis;
          return millis > ALIGNED_MILLIS_MAX
              ? millis
              : millis - Math.floorMod(nowMillis, Math.max(1, millis));
        };
    repeat(name, thread, firstMillis, millis, step);
  }

  /**
   * Starts a duty, which replaces an earlier one of that name.
   *
   * @param retryMillis the pause after a failure
   * @param step returns the pause before its next run, in milliseconds
   */
  public void repeat(
      String name, Executor thread, long firstMillis, long retryMillis, Callable<Long> step) {
    Duty duty = new Duty(name, thread, retryMillis, step);
    cancel(name);
    byName.put(name, duty);
    duty.dueIn(firstMillis);
  }

  /** Ends a duty and its metrics. A run that has begun continues. */
  public void cancel(String name) {
    Optional.ofNullable(byName.remove(name)).ifPresent(Duty::cancel);
  }

  /** Stops logging failures, because the parts that the duties use are about to close. */
  public void beginShutdown() {
    stopping = true;
  }

  @Override
  public void collect(MetricsText out) {
    byName.values().forEach(duty -> duty.collect(out));
  }

  private final class Duty implements Runnable {
    private final String name;
    private final Executor thread;
    private final long retryMillis;
    private final Callable<Long> step;
    private Optional<Future<?>> next = Optional.empty();
    private volatile long dueNanos = clock.nanoTime();
    private volatile long successMillis;
    private long loggedNanos = dueNanos - LOG_AGAIN_NANOS;
    private long failures;

    Duty(String name, Executor thread, long retryMillis, Callable<Long> step) {
      this.name = name;
      this.thread = thread;
      this.retryMillis = retryMillis;
      this.step = step;
    }

    synchronized void cancel() {
      next.ifPresent(run -> run.cancel(false));
    }

    void dueIn(long millis) {
      dueNanos = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
      schedule(millis);
    }

    private synchronized void schedule(long millis) {
      try {
        var waiting = thread instanceof ScheduledExecutorService own ? own : timer;
        next = Optional.of(clock.schedule(waiting, this, Math.max(1, millis)));
      } catch (RejectedExecutionException shutDown) {
        // A timer has no other reason to reject a task.
      }
    }

    @Override
    public void run() {
      try {
        Executor runner = thread instanceof ScheduledExecutorService ? Runnable::run : thread;
        runner.execute(this::attempt);
      } catch (RuntimeException | Error notStarted) {
        failed(notStarted);
      }
    }

    private void attempt() {
      try {
        if (equals(byName.get(name))) {
          long pauseMillis = step.call();
          successMillis = clock.millis();
          dueIn(pauseMillis);
        }
      } catch (Throwable failure) {
        failed(failure instanceof ExecutionException ? failure.getCause() : failure);
      }
    }

    private synchronized void failed(Throwable failure) {
      failures++;
      schedule(retryMillis);
      if (!stopping && clock.nanoTime() - loggedNanos >= LOG_AGAIN_NANOS) {
        loggedNanos = clock.nanoTime();
        String event = "a periodic duty has failed; trying again";
        if (failure instanceof IOException || failure instanceof StatusRuntimeException) {
          LOG.warn(event, "duty", name, "failures", failures, "error", failure.toString());
        } else {
          LOG.error(event, failure, "duty", name, "failures", failures);
        }
      }
    }

    synchronized void collect(MetricsText out) {
      String labels = MetricsText.labels("duty", name);
      out.counter("kvorum_duty_failures_total", "Failed runs of a periodic duty.", labels, failures)
          .gauge(
              "kvorum_duty_last_success_timestamp_seconds",
              "When a periodic duty last succeeded, or 0 if it has not since the start.",
              labels,
              successMillis / 1e3)
          .gauge(
              "kvorum_duty_overdue_seconds",
              "How long a periodic duty has been due without succeeding.",
              labels,
              Math.max(0, clock.nanoTime() - dueNanos) / 1e9);
    }
  }
}
