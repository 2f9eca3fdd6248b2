package io.kvorum.files;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Refreshes a cached fact about files on a thread of its own, for callers that a hung volume must
 * not stop. One refresh runs at a time, and the thread ends when it is idle. Thread-safe.
 *
 * <p>A refresh begins at half the maximum age, so frequent callers do not wait. A caller that finds
 * the fact too old waits, but the timeout counts from the start of the refresh. A hung volume
 * therefore delays callers once, and after that they use the old fact.
 */
public final class BackgroundRefresh {
  private static final long IDLE_SECONDS = 10;

  private final Executor thread;
  private final Runnable task;
  private final LongSupplier ageNanosMax;
  private final long timeoutNanos;
  private final LongSupplier nanoTime;
  private volatile long refreshedNanos;
  private Run last = new Run(0, new CountDownLatch(0));

  private record Run(long beganNanos, CountDownLatch done) {}

  /** The caller has just determined the fact itself. */
  public BackgroundRefresh(
      String name,
      Runnable task,
      LongSupplier ageNanosMax,
      Duration timeout,
      LongSupplier nanoTime) {
    var factory = Thread.ofPlatform().daemon().name(name).factory();
    this.thread =
        new ThreadPoolExecutor(
            0, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
    this.task = task;
    this.ageNanosMax = ageNanosMax;
    this.timeoutNanos = timeout.toNanos();
    this.nanoTime = nanoTime;
    this.refreshedNanos = nanoTime.getAsLong();
  }

  /** Call this before each use of the fact. */
  public void request() {
    long now = nanoTime.getAsLong();
    long ageNanos = now - refreshedNanos;
    long limitNanos = ageNanosMax.getAsLong();
    if (ageNanos < limitNanos / 2) {
      return;
    }
    Run run = beginUnlessRunning(now);
    try {
      long waitNanos = ageNanos < limitNanos ? 0 : run.beganNanos + timeoutNanos - now;
      var _ = run.done.await(waitNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Run beginUnlessRunning(long now) {
    if (last.done.getCount() == 0) {
      Run run = new Run(now, new CountDownLatch(1));
      thread.execute(() -> refresh(run));
      last = run;
    }
    return last;
  }

  private void refresh(Run run) {
    try {
      task.run();
      refreshedNanos = run.beganNanos;
    } finally {
      run.done.countDown();
    }
  }
}
