package io.kvorum.raft.log;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The disk space limits that the volume imposes on a {@link SegmentedLog}.
 *
 * @param checkpointBytes after this many bytes of entries, a checkpoint is due whatever the state
 *     machine's own interval is
 * @param nearlyFull whether files that a checkpoint covers must be deleted although the options or
 *     a hold would keep them; must be cheap
 * @param checkpointIndex the index of the newest checkpoint that is durable
 * @param heldBytesMax how many bytes of files behind a checkpoint the {@link LogHolds} may keep now
 * @param compacting whether the state machine is freeing disk space in the background; any thread
 *     may ask
 */
public record LogVolume(
    long checkpointBytes,
    BooleanSupplier nearlyFull,
    LongSupplier checkpointIndex,
    LongSupplier heldBytesMax,
    BooleanSupplier compacting) {
  public static final LogVolume UNLIMITED =
      new LogVolume(Long.MAX_VALUE, () -> false, () -> 0, () -> Long.MAX_VALUE);

  /** Creates the limits for a state machine that frees no space in the background. */
  public LogVolume(
      long checkpointBytes,
      BooleanSupplier nearlyFull,
      LongSupplier checkpointIndex,
      LongSupplier heldBytesMax) {
    this(checkpointBytes, nearlyFull, checkpointIndex, heldBytesMax, () -> false);
  }
}
