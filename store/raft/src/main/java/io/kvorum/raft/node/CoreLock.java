package io.kvorum.raft.node;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Guards the Raft core and its input queues. The Raft thread holds the lock except while it is in
 * the state machine. The {@link Watchdog} may borrow it then, and returns it as soon as the Raft
 * thread asks for it.
 */
final class CoreLock {
  private final ReentrantLock lock = new ReentrantLock();
  private final Doorbell bell;
  private volatile boolean wanted;

  /**
   * @param bell wakes the thread that holds the lock
   */
  CoreLock(Doorbell bell) {
    this.bell = bell;
  }

  /** Raft thread only. Waits for at most one round of the watchdog. */
  void acquire() {
    if (!lock.tryLock()) {
      wanted = true;
      bell.ring();
      lock.lock();
      wanted = false;
    }
  }

  /** Takes the lock if the Raft thread neither holds it nor waits for it. Watchdog only. */
  boolean tryBorrow() {
    return !wanted && lock.tryLock();
  }

  /** Whether the Raft thread is waiting for the lock. */
  boolean isWanted() {
    return wanted;
  }

  void release() {
    lock.unlock();
  }
}
