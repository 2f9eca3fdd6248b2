package io.kvorum.raft.node;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Guards the Raft core and its input queues. The Raft thread holds the lock except while it waits
 * or is in the state machine. The network thread never waits for the lock: if it finds it taken, it
 * is told to try again after the next release.
 */
final class CoreLock {
  private final ReentrantLock lock = new ReentrantLock();
  private final Runnable retry;
  private volatile boolean missed;

  CoreLock(Runnable retry) {
    this.retry = retry;
  }

  /** Raft thread only. Waits for the round that the network thread may be running. */
  void acquire() {
    lock.lock();
  }

  /** Network thread only. Returns whether it has the lock now. */
  boolean tryAcquire() {
    missed = true;
    if (!lock.tryLock()) {
      return false;
    }
    missed = false;
    return true;
  }

  void release() {
    lock.unlock();
    if (missed) {
      retry.run();
    }
  }
}
