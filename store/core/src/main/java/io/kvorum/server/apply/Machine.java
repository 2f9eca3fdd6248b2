package io.kvorum.server.apply;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.ProposalGuard;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.node.StateMachine;
import io.kvorum.server.base.MemoryErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The replicated state machine: the key-value history, leases, members, alarms, users and roles. Applying is deterministic; two members that applied the same entries hold the
 * same state, byte for byte, however their batches were cut and whoever waited for answers.
 *
 * <p>One batch:
 *
 * <ol>
 *   <li>each entry runs through the {@link Dispatch chain}; entries at or below the applied index are skipped (they are in the checkpoint already);
 *   <li>{@link #endBatch} publishes the history, tells the change listeners, and only then completes the calls that wait on this member.
 * </ol>
 *
 * <p>An entry that this software does not know throws {@link EntryException}: the member stops rather than diverge. All methods are called on the raft thread.
 */
public final class Machine implements StateMachine {
  private static final long CHECKPOINT_LOG_BYTES = 64L << 20;

  /** When the responses of a batch take more heap than this, the batch ends early so that they can be sent. */
  private static final long OUTCOME_BYTES_MAX = 4L << 20;

  /**
   * What the state consists of.
   *
   * @param store the history, opened
   * @param leases the leases
   * @param members the members
   * @param alarms the alarms
   * @param auth users, roles and permissions
   * @param standby whether the cluster follows another one
   */
  public record Parts(MvccStore store, LeaseState leases, MemberState members, Alarms alarms, AuthRules auth, StandbyState standby) {
    /** For a machine whose other parts nobody reads. */
    public Parts(MvccStore store, LeaseState leases, MemberState members, Alarms alarms, AuthRules auth) {
      this(store, leases, members, alarms, auth, new StandbyState());
    }

    List<MachinePart> allButLeases() {
      return all().stream().filter(part -> part != leases).toList();
    }

    List<MachinePart> all() {
      // A standby must know that it is seeding before it has its source's leases.
      return List.of(standby, members, leases, alarms, auth);
    }
  }

  private record Outcome(WaitingCalls.Waiting call, Result result) {
    void tell() {
      switch (result) {
        case Result.Answer answer -> call.succeeded(answer.message());
        case Result.Refusal refusal -> call.refused(refusal.reason());
        case Result.Rejection rejection -> call.rejected(rejection.reason());
        case Result.ResponseDropped dropped -> call.responseDropped(MemoryErrors.afterWrite(dropped.revision()));
      }
    }
  }

  private final Parts parts;
  private final WaitingCalls calls;
  private final List<ChangeListener> listeners;
  private final Writes writes;
  private final Quotas quotas;
  private final Dispatch dispatch;
  private final StandbyApplier standby;
  private final RevisionSkip skip;
  private final ApplyMeter meter;
  private final RevisionTimes times = new RevisionTimes();
  private List<Outcome> outcomes = new ArrayList<>();
  private long outcomeBytes;
  /** Only the applying thread uses it. Other threads read the status of the Raft node. */
  private long appliedIndex;

  private volatile long publishedIndex;

  /**
   * A machine in the state of the store's checkpoint: every part is restored from it.
   *
   * @param parts the state
   * @param calls the calls of this member that wait for answers
   * @param listeners told of every batch, in this order
   */
  public Machine(Parts parts, WaitingCalls calls, List<ChangeListener> listeners) {
    this(parts, calls, listeners, new ApplyMeter(Duration.ofDays(1)), ResponseBudget.ofProcess());
  }

  /**
   * As the other constructor.
   *
   * @param meter counts what is applied
   * @param responses bounds the response to a write
   */
  public Machine(Parts parts, WaitingCalls calls, List<ChangeListener> listeners, ApplyMeter meter, ResponseBudget responses) {
    this.meter = meter;
    this.parts = parts;
    this.calls = calls;
    this.listeners = List.copyOf(listeners);
    this.writes = new Writes(parts.store(), parts.leases());
    this.quotas = new Quotas(writes, parts.members());
    this.standby = new StandbyApplier(parts, writes);
    this.skip = new RevisionSkip(writes, parts);
    this.dispatch =
        new Dispatch(
            List.of(new AlarmGate(parts.alarms()), new AuthGate(parts.auth(), parts.leases()), new StandbyGate(parts.standby())),
            new KeyApplier(writes, parts.leases(), quotas, meter, responses),
            new LeaseApplier(writes, parts.leases(), meter, this.listeners),
            quotas,
            parts.alarms(),
            parts.members(),
            parts.auth(),
            standby,
            skip,
            writes);
    restore();
  }

  private static MachineState stateOf(MvccStore.Checkpoint checkpoint) {
    try {
      return MachineState.parseFrom(checkpoint.machineState());
    } catch (InvalidProtocolBufferException damaged) {
      throw new IllegalStateException("the checkpoint at index " + checkpoint.index() + " does not contain a readable state", damaged);
    }
  }

  private void restore() {
    MvccStore.Checkpoint checkpoint = parts.store().checkpoint();
    MachineState state = stateOf(checkpoint);
    for (MachinePart part : parts.all()) {
      part.restore(state);
    }
    quotas.restore(state);
    skip.restore(state);
    parts.leases().rebuildAttachments(parts.store());
    writes.reset();
    times.moveTo(writes.revision());
    standby.announce();
    appliedIndex = checkpoint.index();
  }

  @Override
  public ProposalGuard proposalGuard() {
    return parts.leases().proposalGuard();
  }

  /** Returns the end of the last batch, from before its responses are sent. The Raft node's status follows only after them. Any thread. */
  public long publishedIndex() {
    return publishedIndex;
  }

  @Override
  public long appliedIndex() {
    return appliedIndex;
  }

  @Override
  public void apply(Entry entry) {
    if (!advance(entry) || entry.data().length == 0) {
      return;
    }
    LogRequest request = parse(entry);
    WaitingCalls.Waiting call = calls.find(request.getHeader().getId());
    RequestKind kind = RequestKind.of(request);
    boolean wasStandby = parts.standby().get().getActive();
    long began = System.nanoTime();
    Result result = dispatch.apply(entry.index(), kind, request, call != null);
    meter.applied(kind, request, result, System.nanoTime() - began);
    if (wasStandby) {
      // A standby copies revisions long after they were written, and a seed replaces them.
      times.reset(writes.revision());
    }
    times.applied(writes.revision(), parts.standby().get().getActive() ? 0 : entry.timeMillis());
    if (call != null) {
      outcomes.add(new Outcome(call, result));
      outcomeBytes += result instanceof Result.Answer answer ? answer.heapBytes() : 0;
      if (outcomeBytes > OUTCOME_BYTES_MAX) {
        endBatch(appliedIndex);
      }
    }
  }

  /** A change that the checkpoint already contains is answered with false: its effect is in the membership that the log began with. */
  @Override
  public boolean applyMembership(Entry entry, MembershipChange change, Membership membershipAfter) {
    if (!advance(entry)) {
      return false;
    }
    EtcdError refusal = parts.members().apply(change);
    WaitingCalls.Waiting call = calls.find(requestId(change));
    if (call != null) {
      outcomes.add(new Outcome(call, refusal == null ? new Result.Answer(KeyApplier.header(writes.revision())) : new Result.Refusal(refusal)));
    }
    return refusal == null;
  }

  private static long requestId(MembershipChange change) {
    try {
      return MemberContext.parseFrom(change.context()).getRequestId();
    } catch (InvalidProtocolBufferException notOurs) {
      return 0;
    }
  }

  /** Whether the entry is the next one; false for one that was applied before. */
  private boolean advance(Entry entry) {
    if (entry.index() <= appliedIndex) {
      return false;
    }
    if (entry.index() != appliedIndex + 1) {
      throw new IllegalStateException("cannot apply log entry " + entry.index() + " after entry " + appliedIndex + ": the entries between them are missing");
    }
    appliedIndex = entry.index();
    return true;
  }

  private static LogRequest parse(Entry entry) {
    try {
      return LogRequests.parse(entry.data());
    } catch (IOException damaged) {
      throw new EntryException(entry.index(), "cannot decode its request", damaged);
    }
  }

  @Override
  public void endBatch(long lastApplied) {
    writes.publish(listeners);
    publishedIndex = lastApplied;
    if (outcomes.isEmpty()) {
      return;
    }
    outcomeBytes = 0;
    List<Outcome> told = outcomes;
    outcomes = new ArrayList<>(told.size());
    for (Outcome outcome : told) {
      outcome.tell();
    }
  }

  @Override
  public void leadershipChanged(RaftStatus status) {
    calls.leadershipChanged(status);
    for (MachinePart part : parts.all()) {
      part.leadershipChanged(status);
    }
  }

  @Override
  public boolean wantsCheckpoint(long logBytesSinceCheckpoint) {
    return skip.needsCheckpoint() || parts.store().wantsCheckpoint() || logBytesSinceCheckpoint >= CHECKPOINT_LOG_BYTES && parts.store().prepareCheckpoint();
  }

  @Override
  public SnapshotMeta checkpoint(SnapshotMeta appliedPosition) throws IOException {
    parts.store().checkpoint(appliedIndex, appliedPosition.term(), serializeAt(appliedPosition));
    return appliedPosition;
  }

  @Override
  public CompletableFuture<SnapshotMeta> beginCheckpoint(SnapshotMeta appliedPosition, Runnable progress) throws IOException {
    return parts.store().beginCheckpoint(appliedIndex, appliedPosition.term(), serializeAt(appliedPosition), progress).thenApply(_ -> appliedPosition);
  }

  private byte[] serializeAt(SnapshotMeta appliedPosition) {
    if (appliedPosition.index() != appliedIndex) {
      throw new IllegalArgumentException("a checkpoint at " + appliedPosition.index() + " of a state at " + appliedIndex);
    }
    skip.checkpointed();
    return parts.leases().serializeWith(save(parts.allButLeases()));
  }

  /** Skips revisions and compacts the history, as a restore does. Only before consensus starts. */
  public void skipRevisions(long nowMillis) {
    skip.force(nowMillis);
    times.moveTo(writes.revision());
    endBatch(appliedIndex);
  }

  /** Whether the cluster was restored or imported, and has not skipped revisions yet. Any thread. */
  public boolean isSkipDue() {
    return skip.isDue();
  }

  /** The newest revision. Raft thread. */
  public long revision() {
    return writes.revision();
  }

  /** The state beside the history, as a checkpoint carries it. Raft thread. */
  public MachineState state() {
    return save(parts.all());
  }

  public RevisionTimes times() {
    return times;
  }

  public Quotas quotas() {
    return quotas;
  }

  private MachineState save(List<MachinePart> saved) {
    MachineState.Builder state = MachineState.newBuilder();
    quotas.save(state);
    skip.save(state);
    for (MachinePart part : saved) {
      part.save(state);
    }
    return state.build();
  }

  @Override
  public void install(SnapshotMeta meta, Path directory) throws IOException {
    if (parts.standby().get().getActive()) {
      // The snapshot may be from the middle of a seed.
      writes.hold(true);
      writes.publish(listeners);
    }
    // Watchers must not read the snapshot's history before its users and roles are in force.
    listeners.forEach(listener -> listener.held(true));
    meter.installing(true);
    try {
      // As in a batch, the permissions are published before the keys that they protect.
      parts.store().install(directory, checkpoint -> parts.auth().restore(stateOf(checkpoint)));
    } finally {
      meter.installing(false);
    }
    var standbyBefore = parts.standby().get();
    restore();
    if (!standbyBefore.equals(parts.standby().get())) {
      times.reset(writes.revision());
    }
    if (appliedIndex != meta.index()) {
      throw new IllegalStateException("the installed snapshot ends at index " + appliedIndex + " instead of " + meta.index());
    }
    calls.snapshotInstalled();
    if (parts.standby().get().getSeeding()) {
      writes.publish(listeners);
      return;
    }
    for (ChangeListener listener : listeners) {
      listener.held(false);
      listener.replaced(parts.store().revision());
    }
  }
}
