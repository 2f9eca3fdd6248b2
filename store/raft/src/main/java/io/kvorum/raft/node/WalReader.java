package io.kvorum.raft.node;

import io.kvorum.raft.NonBlockingLog;
import io.kvorum.raft.Stall.Operation;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs and times the reads of a {@link NonBlockingLog}, which bounds their number. The thread ends
 * by itself when it is idle, so a member can stop while a read hangs.
 */
final class WalReader implements Executor {
  private static final long IDLE_SECONDS = 5;

  private final OperationTracker activity = new OperationTracker();
  private final Executor thread =
      new ThreadPoolExecutor(
          0,
          1,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("raft-log-reader").daemon().factory());

  OperationTracker activity() {
    return activity;
  }

  @Override
  public void execute(Runnable read) {
    thread.execute(
        () -> {
          activity.begin(Operation.WAL_READ);
          try {
            read.run();
          } finally {
            activity.end();
          }
        });
  }
}
