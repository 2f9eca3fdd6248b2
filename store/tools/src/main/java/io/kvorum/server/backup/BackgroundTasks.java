package io.kvorum.server.backup;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs the second stage of a transfer beside the first. */
final class BackgroundTasks {
  private BackgroundTasks() {}

  /** Returns one thread that runs its tasks in order. Closing it waits for them. */
  static ExecutorService thread(String name) {
    return Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name(name).factory());
  }

  /** Waits for a task, and throws what it has thrown. The task's own timeouts bound the wait. */
  static void await(Future<?> task) throws IOException {
    try {
      task.get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } catch (ExecutionException failed) {
      switch (failed.getCause()) {
        case IOException cause -> throw cause;
        case RuntimeException cause -> throw cause;
        case Error cause -> throw cause;
        default -> throw new IOException(failed.getCause());
      }
    }
  }
}
