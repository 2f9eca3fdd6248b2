package io.kvorum.raft.node;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs rounds of the Raft core on the network thread. At most one is pending. Thread-safe. */
final class RoundScheduler {
  private final Executor network;
  private final Runnable round;
  private final AtomicBoolean queued = new AtomicBoolean();

  RoundScheduler(Executor network, Runnable round) {
    this.network = network;
    this.round =
        () -> {
          queued.set(false);
          round.run();
        };
  }

  /** Makes sure that a round begins after this call. */
  void soon() {
    if (!queued.getAndSet(true)) {
      try {
        network.execute(round);
      } catch (RejectedExecutionException stopped) {
        // The member is stopping. Until then, the Raft thread runs a round at each tick.
      }
    }
  }
}
