package io.kvorum.raft.node;

import io.kvorum.files.FailPoint;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.Stall.Operation;
import io.kvorum.raft.core.RaftCore;
import io.kvorum.raft.log.LogHolds;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Moves the state machine along the log. Only the raft thread calls the state machine, and it releases the {@link CoreLock} meanwhile. The holder
 * of that lock may queue entries and ask how far they are applied.
 *
 * <ol>
 *   <li>The log notes how far it is committed, so that no restart shows less than what follows. This comes first because the state machine may
 *       publish part of a large batch early.
 *   <li>Committed entries, which are durable here, are applied in order; a change of the membership goes to the core if the state machine
 *       accepted it.
 *   <li>The batch is published and its callers answered (endBatch).
 *   <li>If the state machine wants one, a checkpoint begins at the applied index. One at a time becomes durable while later batches are applied.
 *   <li>The next batch or tick after that offers it to followers and cuts the log. A crash in between only leaves more log than is needed.
 * </ol>
 */
final class Applier {
  /** After so many bytes of entries, or fewer on a small volume, apply waits for the checkpoint that is under way. */
  private static final long BACKLOG_BYTES_MAX = 64L << 20;

  private final long id;
  private final RaftCore core;
  private final SegmentedLog log;
  private final StateMachine machine;
  private final TimeSource time;
  private final FailPoint failPoint;
  private final Snapshots snapshots;
  private final CheckpointTimer timer;
  private final CoreLock lock;
  private final OperationTracker activity;
  private final OperationTracker checkpointActivity = new OperationTracker();
  private final LogHolds.Hold catchUp;
  private final DamagedFileCleanup damage;
  private List<Entry> queued = List.of();

  /** The queue is a copy that may be added to; usually it is the core's own list. */
  private boolean queuedIsOwn;

  private boolean applying;
  private long applied;
  private long appliedTerm;

  /** Checkpoint that the log was last cut behind, and what was applied since. */
  private long cut;

  private long bytesSinceCut;

  private boolean removed;

  /** The checkpoint that is under way, or null. */
  private CompletableFuture<Checkpoint> pending;

  private long backlogBytes;

  private record Checkpoint(SnapshotMeta position, long beganNanos, long endedNanos, Runnable then) {}

  /** The newest state that a follower can be sent. */
  static final class Snapshots {
    private SnapshotMeta newest;

    Snapshots(SnapshotMeta start) {
      this.newest = start.index() > 0 ? start : SnapshotMeta.NONE;
    }

    SnapshotMeta newest() {
      return newest;
    }
  }

  Applier(
      long id, RaftCore core, SegmentedLog log, StateMachine machine, TimeSource time, FailPoint failPoint, SnapshotMeta start, Snapshots snapshots,
      CoreLock lock, OperationTracker activity) {
    this.lock = lock;
    this.activity = activity;
    this.id = id;
    this.core = core;
    this.log = log;
    this.catchUp = log.holds().hold(Long.MAX_VALUE);
    this.damage = new DamagedFileCleanup(log, core::status);
    this.machine = machine;
    this.time = time;
    this.failPoint = failPoint;
    this.snapshots = snapshots;
    this.applied = start.index();
    this.appliedTerm = start.term();
    this.cut = start.index();
    this.timer = new CheckpointTimer(time.nanoTime());
  }

  OperationTracker checkpointActivity() {
    return checkpointActivity;
  }

  long applied() {
    return applied;
  }

  /** The index of the newest checkpoint. */
  long snapshotIndex() {
    return snapshots.newest.index();
  }

  /** Term of the last applied entry. */
  long appliedTerm() {
    return appliedTerm;
  }

  /** This member's removal was applied. */
  boolean removed() {
    return removed;
  }

  /** Queues committed entries for {@link #applyQueued}. The core hands out no more while its {@code maxCommittedBytes} are not applied. */
  void enqueue(List<Entry> committed) {
    if (queued.isEmpty()) {
      queued = committed;
    } else if (!committed.isEmpty()) {
      if (!queuedIsOwn) {
        queued = new ArrayList<>(queued);
        queuedIsOwn = true;
      }
      queued.addAll(committed);
    }
  }

  /** Whether every entry that the core has handed out is applied and published. */
  boolean isIdle() {
    return queued.isEmpty() && !applying;
  }

  /** Applies the queued entries as one batch. */
  void applyQueued() throws IOException {
    finishCheckpoint(backlogBytes >= Math.min(BACKLOG_BYTES_MAX, log.checkpointBytes()));
    if (queued.isEmpty()) {
      return;
    }
    List<Entry> batch = queued;
    queued = List.of();
    queuedIsOwn = false;
    applying = true;
    boolean wantsCheckpoint;
    leaveCore(Operation.COMMIT_MARK);
    try {
      log.committed(batch.getLast().index(), batch.getLast().term());
      activity.begin(Operation.APPLY);
      apply(batch);
      wantsCheckpoint = pending == null && machine.wantsCheckpoint(bytesSinceCut >= log.checkpointBytes() ? Long.MAX_VALUE : bytesSinceCut);
    } finally {
      returnToCore();
    }
    applying = false;
    applied = batch.getLast().index();
    appliedTerm = batch.getLast().term();
    core.applied(applied);
    if (wantsCheckpoint) {
      takeAndCut();
    }
  }

  private void apply(List<Entry> batch) throws IOException {
    long previous = applied;
    for (Entry entry : batch) {
      if (entry.index() != previous + 1) {
        throw new IllegalStateException("entry " + entry.index() + " was committed after " + previous);
      }
      switch (entry.type()) {
        case NORMAL -> machine.apply(entry);
        case MEMBERSHIP -> applyMembership(entry);
      }
      previous = entry.index();
      timer.applied(entry.sizeBytes());
      bytesSinceCut += entry.sizeBytes();
      backlogBytes += entry.sizeBytes();
    }
    machine.endBatch(previous);
  }

  private void applyMembership(Entry entry) {
    MembershipChange change = MembershipChange.decode(entry.data());
    lock.acquire();
    try {
      Membership before = core.status().membership();
      boolean accepted = machine.applyMembership(entry, change, before.with(change));
      if (accepted) {
        // A start with a damaged or older WAL needs a checkpoint that names the peers to ask.
        timer.applied(CheckpointTimer.WORTHWHILE_BYTES);
      }
      core.applyMembership(change, accepted);
      removed |= accepted && change.kind() == MembershipChange.Kind.REMOVE && change.memberId() == id;
    } finally {
      lock.release();
    }
  }

  /** Runs a task that reads the state machine at the applied position. */
  <T> T atPosition(Function<SnapshotMeta, T> task) {
    SnapshotMeta position = position();
    leaveCore(Operation.APPLY);
    try {
      return task.apply(position);
    } finally {
      returnToCore();
    }
  }

  private SnapshotMeta position() {
    return new SnapshotMeta(applied, appliedTerm, core.status().membership());
  }

  /** Until {@link #returnToCore} the network thread may run the core, so this thread must not touch it. */
  private void leaveCore(Operation operation) {
    activity.begin(operation);
    lock.release();
  }

  private void returnToCore() {
    activity.end();
    lock.acquire();
  }

  /** Called once a tick. Such a checkpoint does not cut the log: those who lag go on getting entries for as long as before. */
  void rest() throws IOException {
    log.yieldSpace(snapshots.newest.index());
    if (pending != null) {
      return;
    }
    if (damage.tick()) {
      take(() -> damage.checkpointed(snapshots.newest.index()));
    } else if (timer.tick(time.nanoTime()) && wantsCheckpoint(Long.MAX_VALUE)) {
      take(() -> {});
    } else if (applied > 0 && applied == snapshots.newest.index() && wantsCheckpoint(0)) {
      // Files were rewritten since the checkpoint at this index. The old ones go with the next.
      beginCheckpoint(snapshots.newest, () -> {});
    } else if (wantsCheckpoint(0)) {
      takeAndCut();
    }
  }

  /** The state machine may wait for its disk while it prepares a checkpoint. */
  private boolean wantsCheckpoint(long logBytes) {
    return atPosition(_ -> machine.wantsCheckpoint(logBytes));
  }

  /** Takes a checkpoint unless one is at the applied index already, waits for it, and cuts the log behind it. */
  void checkpoint() throws IOException {
    finishCheckpoint(true);
    takeAndCut();
    finishCheckpoint(true);
  }

  private void takeAndCut() throws IOException {
    bytesSinceCut = 0;
    take(this::cutLog);
  }

  private void cutLog() {
    if (snapshots.newest.index() > cut) {
      cut = snapshots.newest.index();
      catchUp.moveTo(core.firstNeeded());
      log.cut(cut);
    }
  }

  /** {@code then} runs on this thread when the applied state is durable. */
  private void take(Runnable then) throws IOException {
    if (applied == snapshots.newest.index()) {
      then.run();
      return;
    }
    if (applied > log.durableIndex()) {
      throw new IllegalStateException("applied " + applied + " before it was durable, " + log.durableIndex());
    }
    beginCheckpoint(position(), then);
  }

  private void beginCheckpoint(SnapshotMeta position, Runnable then) throws IOException {
    long began = time.nanoTime();
    timer.taken(began, began);
    backlogBytes = 0;
    checkpointActivity.begin(Operation.CHECKPOINT);
    lock.release();
    try {
      failPoint.reached("raft.node.before-checkpoint");
      pending =
          machine
              .beginCheckpoint(position, () -> checkpointActivity.begin(Operation.CHECKPOINT))
              .thenApply(
                  taken -> {
                    failPoint.reached("raft.node.after-checkpoint");
                    checkpointActivity.end();
                    return new Checkpoint(taken, began, time.nanoTime(), then);
                  });
    } finally {
      lock.acquire();
    }
    finishCheckpoint(false);
  }

  /** Puts a checkpoint that has become durable to use, or throws its failure. */
  private void finishCheckpoint(boolean wait) throws IOException {
    if (pending == null || !(wait || pending.isDone())) {
      return;
    }
    Checkpoint durable;
    lock.release();
    try {
      durable = pending.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException("the checkpoint failed: " + e.getCause(), e.getCause());
    } finally {
      lock.acquire();
    }
    pending = null;
    timer.finished(durable.beganNanos, durable.endedNanos);
    snapshots.newest = durable.position;
    durable.then.run();
  }

  /** Replaces the state machine by received files, and the log too unless they repair it; nothing may be under way in the log, so the lock is kept. */
  void install(SnapshotMeta meta, Path directory) throws IOException {
    if (pending != null) {
      pending.join();
      pending = null;
    }
    activity.begin(Operation.INSTALL);
    queued = List.of();
    queuedIsOwn = false;
    machine.install(meta, directory);
    failPoint.reached("raft.node.after-install");
    if (!core.installKeepsLog()) {
      log.reset(meta.index(), meta.term());
    }
    activity.end();
    applied = meta.index();
    appliedTerm = meta.term();
    long now = time.nanoTime();
    timer.taken(now, now);
    bytesSinceCut = 0;
    snapshots.newest = meta;
    cut = meta.index();
    core.installed(meta);
  }
}
