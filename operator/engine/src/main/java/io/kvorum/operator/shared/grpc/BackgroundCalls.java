package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs a call that may take minutes outside the reconciliation pass, so that the operator goes on
 * observing and healing the cluster. There is at most one call at a time.
 */
final class BackgroundCalls implements AutoCloseable {
  /** The call itself, which must have a deadline. */
  interface Call {
    void run() throws StoreException;
  }

  private final Duration waitPerPass;
  private String key = "";
  private FutureTask<Void> task;

  /**
   * Creates a runner.
   *
   * @param waitPerPass how long one reconcile waits for the call
   */
  BackgroundCalls(Duration waitPerPass) {
    this.waitPerPass = waitPerPass;
  }

  /**
   * Starts the call, or goes on waiting for the one with the same key. A call with another key has
   * been given up by the planner and is cancelled.
   *
   * @throws StoreException with the reason {@code RUNNING} if the call has not ended yet
   */
  synchronized void await(String key, Call call) throws StoreException {
    if (task == null || !key.equals(this.key)) {
      close();
      this.key = key;
      task =
          new FutureTask<>(() -> {
            call.run();
            return null;
          });
      Thread.ofVirtual().name("long-store-call").start(task);
    }
    try {
      task.get(waitPerPass.toMillis(), TimeUnit.MILLISECONDS);
      task = null;
    } catch (TimeoutException e) {
      throw running();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw running();
    } catch (ExecutionException e) {
      task = null;
      if (e.getCause() instanceof StoreException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  private static StoreException running() {
    return new StoreException(StoreException.Reason.RUNNING, CurrentAction.RUNNING);
  }

  @Override
  public synchronized void close() {
    if (task != null) {
      task.cancel(true);
      task = null;
    }
  }
}
