package io.kvorum.raft.node;

import io.kvorum.raft.Stall;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * A thread that wakes once a tick to look for stalls. While the Raft thread is in the state machine
 * and misses its ticks, the watchdog asks the network thread for the rounds that tick. Heartbeats
 * and elections therefore continue during a long apply or checkpoint.
 */
final class Watchdog implements AutoCloseable {
  private static final Logger LOG = System.getLogger(Watchdog.class.getName());

  private final RaftLoop loop;
  private final RoundScheduler rounds;
  private final StallDetector detector;
  private final TimeSource time;
  private final long tickNanos;
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private Optional<Stall> previous = Optional.empty();
  private volatile boolean stopping;

  Watchdog(
      RaftLoop loop,
      RoundScheduler rounds,
      StallDetector detector,
      TimeSource time,
      long tickNanos,
      Consumer<Throwable> onFailure) {
    this.loop = loop;
    this.rounds = rounds;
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
        // It wakes just when the next tick would count as missed.
        long halfTick = tickNanos / 2;
        LockSupport.parkNanos(this, Math.clamp(loop.untilTick() + halfTick, halfTick, tickNanos));
        sample();
        if (loop.missedTick()) {
          rounds.soon();
        }
      }
    } catch (RuntimeException | Error e) {
      onFailure.accept(e);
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
