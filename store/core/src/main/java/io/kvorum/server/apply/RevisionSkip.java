package io.kvorum.server.apply;

import io.kvorum.protocol.internal.MachineState;
import java.time.Instant;

/**
 * Moves a cluster that is made of old data past every revision that a client may have seen.
 *
 * <p>Old data cannot tell how far its cluster went, or how often it was restored before. So the new
 * cluster continues at the revision of the clock, which runs faster than a cluster writes. Clusters
 * that began at an earlier time are all behind it.
 *
 * <p>The members of a restored cluster have different clocks. A restore therefore only records that
 * the skip is due. Each member proposes its time before it admits clients, and the first one
 * counts.
 */
public final class RevisionSkip implements MachinePart {
  /** Using up so many revisions takes a day at more than 11,000 writes a second. */
  public static final long MARGIN = 1_000_000_000;

  /** With this epoch and rate, revisions have at most 14 digits until 2057, which Lua can print. */
  private static final long EPOCH_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  private static final long REVISIONS_PER_MILLI = 100;

  private final Writes writes;
  private final Machine.Parts parts;
  private volatile long dueBump;
  private volatile boolean dueCompaction;
  private boolean unsaved;

  RevisionSkip(Writes writes, Machine.Parts parts) {
    this.writes = writes;
    this.parts = parts;
  }

  /**
   * Returns the revision at which a cluster continues. The clock replaces the margin, because a
   * cluster that got ahead of the clock would share its revisions with the next one.
   *
   * @param bump the margin, plus any revisions that are known to have been used since the data was
   *     saved. It counts only if the clock has not passed those.
   */
  public static long target(long revision, long bump, long nowMillis) {
    long clock = (nowMillis - EPOCH_MILLIS) * REVISIONS_PER_MILLI;
    long used = revision + Math.max(0, bump - MARGIN);
    return clock > used ? clock : revision + bump;
  }

  /** Whether the cluster was restored or imported, and has not skipped yet. Any thread. */
  public boolean isDue() {
    return dueBump > 0 || dueCompaction;
  }

  /** Does what is due, if anything. A standby keeps the revisions of its source. */
  void apply(long nowMillis) {
    unsaved |= isDue();
    boolean standby = parts.standby().get().getActive();
    if (!standby && dueBump > 0) {
      long target = target(writes.revision(), dueBump, nowMillis);
      new SourceRowWriter(writes, parts.leases()).skipTo(target, dueCompaction);
    } else if (!standby && dueCompaction) {
      writes.compact(writes.revision());
    }
    dueBump = 0;
    dueCompaction = false;
  }

  /**
   * Whether the newest checkpoint is from before the skip. A full backup begins at that checkpoint,
   * and would claim the skipped revisions, which belong to the old cluster.
   */
  boolean needsCheckpoint() {
    return unsaved;
  }

  void checkpointed() {
    unsaved = false;
  }

  /** Skips and compacts, whether or not that was due. */
  void force(long nowMillis) {
    dueBump = Math.max(dueBump, MARGIN);
    dueCompaction = true;
    apply(nowMillis);
  }

  @Override
  public void save(MachineState.Builder checkpoint) {
    checkpoint.setDueBump(dueBump).setDueCompaction(dueCompaction);
  }

  @Override
  public void restore(MachineState checkpoint) {
    dueBump = checkpoint.getDueBump();
    dueCompaction = checkpoint.getDueCompaction();
  }
}
