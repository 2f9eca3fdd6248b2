package io.kvorum.server.agent.probe;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/** The time at which one probe times out. */
record Deadline(Duration timeout, long atNanos, LongSupplier nanoTime) {
  static Deadline after(Duration timeout, LongSupplier nanoTime) {
    return new Deadline(timeout, nanoTime.getAsLong() + timeout.toNanos(), nanoTime);
  }

  long remainingNanos() {
    return Math.max(0, atNanos - nanoTime.getAsLong());
  }

  /** Returns the deadline for the first of several attempts that share the remaining time. */
  Deadline share(int attempts) {
    return new Deadline(timeout, nanoTime.getAsLong() + remainingNanos() / attempts, nanoTime);
  }

  <T> T await(Future<T> future) throws InterruptedException, ExecutionException, TimeoutException {
    return future.get(remainingNanos(), TimeUnit.NANOSECONDS);
  }

  /** Returns the reason for a probe that has timed out. */
  String expired() {
    return "no answer within the timeout of " + timeout.toMillis() + " ms";
  }
}
