package io.kvorum.raft.node;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Guards the Raft core and its input queues. The Raft thread holds the lock except while it waits
 * or is in the state machine. The network thread and the log thread never wait for the lock: if one
 * finds it taken, the network thread is told to try again after the next release.
 */
final class CoreLock {
  private final ReentrantLock lock = new ReentrantLock();
  private final Runnable retry;
  private volatile boolean missed;

  CoreLock(Runnable retry) {
    this.retry = retry;
  }

  /** Raft thread only. Waits for the round that another thread may be running. */
  void acquire() {
    lock.lock();
  }

  /** Returns whether the caller has the lock now. If so, it must take in all queued input. */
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
