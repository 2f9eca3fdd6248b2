package io.kvorum.raft.node;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Wakes one thread that has run out of work. A producer fills its queue and then rings. A ring that
 * comes while the thread is awake ends its next wait at once, so none is lost. Nobody spins.
 */
final class Doorbell {
  private enum State {
    AWAKE,
    RUNG,
    PARKED
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.AWAKE);
  private volatile Thread thread;

  /** Work was queued. */
  void ring() {
    if (state.getAndSet(State.RUNG) == State.PARKED) {
      LockSupport.unpark(thread);
    }
  }

  /** Parks until a ring, or for at most this time. The caller must look for work afterwards. */
  void await(long nanos) {
    thread = Thread.currentThread();
    if (nanos > 0 && state.compareAndSet(State.AWAKE, State.PARKED)) {
      LockSupport.parkNanos(this, nanos);
    }
    // Unlike a plain write, this also makes the work of the last producer visible.
    state.getAndSet(State.AWAKE);
  }
}
