package io.kvorum.server.cli;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** After a signal, keeps the process alive until a command has reported what it has changed. */
final class DelayedExit implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread onSignal;
  private volatile boolean signalled;

  DelayedExit(Duration limit) {
    onSignal = new Thread(() -> awaitClose(limit), "delayed-exit");
    Runtime.getRuntime().addShutdownHook(onSignal);
  }

  private void awaitClose(Duration limit) {
    signalled = true;
    try {
      closed.await(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  boolean isSignalled() {
    return signalled;
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(onSignal);
    } catch (IllegalStateException shuttingDown) {
      // The hook is running, and now lets the process end.
    }
  }
}
