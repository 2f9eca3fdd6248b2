package io.kvorum.raft.node;

import io.kvorum.raft.Stall;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A thread that wakes once a tick to look for stalls and to keep consensus running.
 *
 * <p>The Raft thread applies entries itself, which saves each write two thread switches. When it is
 * in the state machine and has missed a tick, the watchdog borrows the {@link CoreLock} and runs
 * the rounds of {@link RaftLoop} without their apply step. Heartbeats, votes, replication and
 * commits therefore continue during a long apply or checkpoint.
 */
final class Watchdog implements AutoCloseable {
  private static final Logger LOG = System.getLogger(Watchdog.class.getName());

  private final RaftLoop loop;
  private final CoreLock lock;
  private final StallDetector detector;
  private final TimeSource time;
  private final long tickNanos;
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private Optional<Stall> previous = Optional.empty();
  private volatile boolean stopping;

  Watchdog(
      RaftLoop loop,
      CoreLock lock,
      StallDetector detector,
      TimeSource time,
      long tickNanos,
      Consumer<Throwable> onFailure) {
    this.loop = loop;
    this.lock = lock;
    this.detector = detector;
    this.time = time;
    this.tickNanos = tickNanos;
    this.onFailure = onFailure;
    this.thread = Thread.ofPlatform().name("raft-watchdog").daemon().unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  private void run() {
    try {
      while (!stopping) {
        LockSupport.parkNanos(this, tickNanos);
        sample();
        if (loop.missedTick() && lock.tryBorrow()) {
          runConsensus();
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      onFailure.accept(e);
    }
  }

  private void runConsensus() throws IOException {
    try {
      while (!lock.isWanted() && !stopping) {
        loop.roundWithoutApply();
        sample();
      }
    } finally {
      lock.release();
    }
  }

  private void sample() {
    detector.sample(time.nanoTime());
    Optional<Stall> stall = detector.stall();
    if (stall.isPresent() && previous.isEmpty()) {
      LOG.log(Level.WARNING, "this member has stalled: {0}", stall.get().describe());
    } else if (stall.isEmpty() && previous.isPresent()) {
      String millis = Long.toString(previous.get().millis());
      LOG.log(Level.INFO, "this member makes progress again after a stall of {0} ms", millis);
    }
    previous = stall;
  }

  /**
   * Stops the thread. The Raft thread calls this while it holds the lock, so the watchdog exits
   * without touching the core.
   */
  @Override
  public void close() {
    stopping = true;
    LockSupport.unpark(thread);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
