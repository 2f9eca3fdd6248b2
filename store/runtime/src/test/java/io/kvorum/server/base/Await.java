package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Polls a condition until it holds, and fails the test at a deadline. */
public final class Await {
  private static final long PAUSE_MILLIS_MAX = 20;

  private Await() {}

  /** Waits for up to a minute. */
  public static void until(String what, Callable<Boolean> condition) {
    until(what, 60, condition);
  }

  /** Repeats a gRPC call until it succeeds. After the deadline, its failure ends the test. */
  public static void accepted(long seconds, Runnable call) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    while (true) {
      try {
        call.run();
        return;
      } catch (StatusRuntimeException refused) {
        assertThat(System.nanoTime() - deadline).as("%s", refused).isNegative();
        Thread.sleep(PAUSE_MILLIS_MAX);
      }
    }
  }

  public static void until(String what, long seconds, Callable<Boolean> condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    try {
      for (long pause = 1; !condition.call(); pause = Math.min(pause + 1, PAUSE_MILLIS_MAX)) {
        assertThat(System.nanoTime() - deadline).as("waiting for: %s", what).isNegative();
        Thread.sleep(pause);
      }
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new AssertionError("waiting for: " + what, e);
    }
  }
}
