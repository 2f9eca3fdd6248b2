package io.kvorum.server.propose;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides whether a shortage of disk space is temporary. Under heavy writes, checkpoints fall
 * behind, and the WAL files that wait for one use up the free space. That must slow writers down
 * instead of raising an alarm that somebody has to disarm. Thread-safe.
 */
public final class WalBacklog {
  /** The files are deleted in the background, so they can outlive their checkpoint this long. */
  private static final long DELETION_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A backlog that lasts longer will not end by itself. */
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private final BooleanSupplier checkpointOverdue;
  private final LongSupplier nanoTime;
  private volatile boolean waiting;
  private long firstSeen;
  private long lastSeen;

  /**
   * @param checkpointOverdue whether the WAL is waiting for a checkpoint
   * @param nanoTime a monotonic clock
   */
  public WalBacklog(BooleanSupplier checkpointOverdue, LongSupplier nanoTime) {
    this.checkpointOverdue = checkpointOverdue;
    this.nanoTime = nanoTime;
  }

  /**
   * Returns whether a checkpoint is about to free space. Call this only while disk space is short.
   */
  synchronized boolean freesSpaceSoon() {
    long now = nanoTime.getAsLong();
    if (checkpointOverdue.getAsBoolean()) {
      firstSeen = waiting ? firstSeen : now;
      lastSeen = now;
      waiting = true;
    } else if (now - lastSeen > DELETION_NANOS) {
      waiting = false;
    }
    return waiting && now - firstSeen < WAIT_NANOS_MAX;
  }

  /** Resets the wait, because there was enough space for a write. */
  void spaceFreed() {
    if (waiting) {
      synchronized (this) {
        waiting = false;
      }
    }
  }
}
