package io.kvorum.raft.node;

import io.kvorum.raft.NonBlockingLog;
import io.kvorum.raft.Stall.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs each read of a {@link NonBlockingLog}, which bounds their number, on its own thread, and
 * times the oldest one. Idle threads end by themselves, so a member can stop while a read hangs.
 */
final class WalReader implements Executor {
  private static final long IDLE_SECONDS = 5;

  private final OperationTracker activity = new OperationTracker();
  private final List<Thread> reading = new ArrayList<>();
  private final Executor threads =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          Thread.ofPlatform().name("raft-log-reader").daemon().factory());

  OperationTracker activity() {
    return activity;
  }

  @Override
  public void execute(Runnable read) {
    threads.execute(() -> {
      began();
      try {
        read.run();
      } finally {
        ended();
      }
    });
  }

  private synchronized void began() {
    if (reading.isEmpty()) {
      activity.begin(Operation.WAL_READ);
    }
    reading.add(Thread.currentThread());
  }

  private synchronized void ended() {
    boolean wasOldest = reading.getFirst().equals(Thread.currentThread());
    reading.remove(Thread.currentThread());
    if (reading.isEmpty()) {
      activity.end();
    } else if (wasOldest) {
      activity.begin(Operation.WAL_READ);
    }
  }
}
