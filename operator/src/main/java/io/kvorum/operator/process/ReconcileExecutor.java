package io.kvorum.operator.process;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a few reconciles at a time. One that has run for a second probably waits for members that do
 * not respond, so it makes room for the next. The SDK queues at most one for each object.
 */
final class ReconcileExecutor extends ThreadPoolExecutor {
  private static final int ACTIVE_MAX = 32;
  private static final int RUNNING_MAX = 256;

  private final Semaphore active = new Semaphore(ACTIVE_MAX, true);
  private final AtomicLong firstNanos = new AtomicLong();
  private final Duration warmUp;

  ReconcileExecutor(Duration warmUp) {
    super(RUNNING_MAX, RUNNING_MAX, 1, TimeUnit.NANOSECONDS, new LinkedBlockingQueue<>());
    // An idle thread would keep its stack and the buffers of the JSON parsers.
    allowCoreThreadTimeOut(true);
    this.warmUp = warmUp;
    setThreadFactory(Thread.ofVirtual().factory());
    setRejectedExecutionHandler(new DiscardPolicy());
  }

  @Override
  public void execute(Runnable reconcile) {
    super.execute(() -> run(reconcile));
  }

  private void run(Runnable reconcile) {
    // The first reconciles are slow for lack of CPU, and more of them would only miss deadlines.
    firstNanos.compareAndSet(0, System.nanoTime());
    int turnSeconds = System.nanoTime() - firstNanos.get() < warmUp.toNanos() ? 20 : 1;
    active.acquireUninterruptibly();
    CompletableFuture<Void> turn = new CompletableFuture<>();
    var _ = turn.completeOnTimeout(null, turnSeconds, TimeUnit.SECONDS).thenRun(active::release);
    try {
      if (!isShutdown()) {
        reconcile.run();
      }
    } finally {
      turn.complete(null);
    }
  }
}
