package io.kvorum.raft.node;

/**
 * When a checkpoint is due that only spares a restart the work of applying the log again: as soon
 * as it is in nobody's way, and under load as often as costs next to nothing. Pure.
 */
final class CheckpointTimer {
  /** Behind a checkpoint: what is applied again faster than a process starts needs none. */
  static final long WORTHWHILE_BYTES = 1 << 20;

  static final int QUIET_TICKS = 5;
  static final long INTERVAL_NANOS = 5_000_000_000L;

  /** Of the time that checkpoints may take under load: one in so many parts. */
  static final long INTERVAL_SHARE = 200;

  private long bytes;
  private boolean appliedSinceTick;
  private int quietTicks;
  private long intervalNanos = INTERVAL_NANOS;

  /** The last time at which no checkpoint was worthwhile: a rest before a load does not count. */
  private long intervalBegan;

  CheckpointTimer(long now) {
    intervalBegan = now;
  }

  void applied(long entryBytes) {
    bytes += entryBytes;
    appliedSinceTick = true;
  }

  /** Called once a tick; whether a checkpoint is due. */
  boolean tick(long now) {
    quietTicks = appliedSinceTick ? 0 : Math.min(QUIET_TICKS, quietTicks + 1);
    appliedSinceTick = false;
    if (bytes < WORTHWHILE_BYTES) {
      intervalBegan = now;
      return false;
    }
    return quietTicks == QUIET_TICKS || now - intervalBegan >= intervalNanos;
  }

  /** All that was applied is in a checkpoint, which was made between these two times. */
  void taken(long began, long ended) {
    bytes = 0;
    intervalBegan = ended;
    intervalNanos = Math.max(INTERVAL_NANOS, (ended - began) * INTERVAL_SHARE);
  }
}
