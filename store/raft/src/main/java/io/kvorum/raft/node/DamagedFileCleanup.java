package io.kvorum.raft.node;

import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.log.SegmentedLog;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Decides when the damaged files of the WAL are dropped, which completes their repair. It asks for
 * a checkpoint every {@value #CHECKPOINT_TICKS} ticks, so that one soon covers those files.
 *
 * <p>The intact entries in them may spare a peer a snapshot. They therefore stay until there is a
 * leader, and while a follower is advancing through them.
 */
final class DamagedFileCleanup {
  static final int CHECKPOINT_TICKS = 15;

  private final SegmentedLog log;
  private final Supplier<RaftStatus> status;
  private int ticks;
  private RaftStatus before;

  DamagedFileCleanup(SegmentedLog log, Supplier<RaftStatus> status) {
    this.log = log;
    this.status = status;
  }

  /** Returns whether a checkpoint is due, after which the caller calls {@link #checkpointed}. */
  boolean tick() {
    if (log.damage().isEmpty()) {
      ticks = 0;
      return false;
    }
    if (ticks == 0 || before.leader() == 0) {
      before = status.get();
    }
    return ++ticks % CHECKPOINT_TICKS == 0;
  }

  void checkpointed(long index) {
    RaftStatus now = status.get();
    if (before.leader() != 0 && now.followers().entrySet().stream().noneMatch(this::isReading)) {
      log.dropDamaged(index);
    }
    before = now;
  }

  private boolean isReading(Map.Entry<Long, RaftStatus.FollowerProgress> follower) {
    RaftStatus.FollowerProgress earlier = before.followers().get(follower.getKey());
    long match = follower.getValue().match();
    return earlier != null && match > earlier.match() && match < log.lastDamagedIndex();
  }
}
