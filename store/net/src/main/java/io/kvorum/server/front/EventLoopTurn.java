package io.kvorum.server.front;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The time that one client's connections may read before their event loop polls its other sockets.
 * Connections that find the turn used up wait for the next one, in order. Each waits at most once.
 * Only {@link #millisPerSecond} may be called from another thread.
 */
final class EventLoopTurn {
  private static final int CROWDED_CONNECTIONS = 16;
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ScheduledExecutorService loop;
  private final Deque<Runnable> waiting = new ArrayDeque<>(1);
  private long usedNanos;
  private boolean over;
  private long windowUsedNanos;
  private volatile long windowBegan = System.nanoTime();
  private volatile long millisPerSecond;

  EventLoopTurn(ScheduledExecutorService loop) {
    this.loop = loop;
  }

  boolean isOver() {
    return over;
  }

  boolean isCrowded() {
    return waiting.size() >= CROWDED_CONNECTIONS;
  }

  /** Counts a read that has just ended. */
  void charge(long now, long nanos, long turnNanos) {
    windowUsedNanos += nanos;
    if (now - windowBegan >= WINDOW_NANOS) {
      millisPerSecond = windowUsedNanos * 1_000 / (now - windowBegan);
      windowUsedNanos = 0;
      windowBegan = now;
    }
    usedNanos += nanos;
    if (usedNanos > turnNanos && !over) {
      over = true;
      // Any delay will do: scheduled tasks run only after the next poll.
      var _ = loop.schedule(this::begin, 1, TimeUnit.NANOSECONDS);
    }
  }

  /** Runs a task in a later turn. This one must be over. */
  void await(Runnable resume) {
    waiting.add(resume);
  }

  private void begin() {
    over = false;
    usedNanos = 0;
    while (!over && !waiting.isEmpty()) {
      waiting.remove().run();
    }
  }

  long millisPerSecond(long now) {
    return now - windowBegan > 2 * WINDOW_NANOS ? 0 : millisPerSecond;
  }
}
