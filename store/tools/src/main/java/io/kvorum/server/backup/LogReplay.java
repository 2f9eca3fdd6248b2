package io.kvorum.server.backup;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.raft.Entry;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.apply.LogRequests;
import io.kvorum.server.apply.Machine;
import io.kvorum.server.apply.StandbyState;
import io.kvorum.server.apply.WaitingCalls;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.lease.Lessor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Applies the log of a chain to a store, as a member does, and stops where the target is reached. */
final class LogReplay {
  /** Entries that are published together, where no revision has to be hit. */
  private static final int BATCH = 1_000;

  private final MvccStore store;
  private final Members members;
  private final StandbyState standby = new StandbyState();
  private final Lessor leases = new Lessor(System::nanoTime);
  private final Machine machine;
  private final Target target;
  private final Map<Long, Long> revisions;
  private final long misdatedIndex;
  private long term;
  private long bytes;
  private int batched;

  /** @param revisions gets the revision after each entry whose index is one of its keys */
  LogReplay(MvccStore store, Genesis genesis, Target target, long misdatedIndex, Map<Long, Long> revisions) {
    this.misdatedIndex = misdatedIndex;
    this.revisions = revisions;
    this.store = store;
    this.members = new Members(genesis);
    this.machine = new Machine(new Machine.Parts(store, leases, members, new Alarms(), new AuthState(), standby), WaitingCalls.NONE, List.of());
    this.target = target;
    this.term = store.checkpoint().term();
  }

  /**
   * Applies a chunk.
   *
   * @param lastRevision that the state behind it has at most
   * @return whether more is wanted
   */
  boolean apply(byte[] chunk, long lastRevision) throws IOException {
    boolean near = target instanceof Target.AtRevision at && lastRevision >= at.revision();
    boolean more = !reached() && LogChunks.read(new ByteArrayInputStream(chunk), entry -> apply(entry, near ? 1 : BATCH));
    publish();
    return more && !reached();
  }

  /** Applies and publishes one entry, unless the target is reached. */
  boolean apply(Entry entry) throws IOException {
    return !reached() && apply(entry, 1);
  }

  private boolean apply(Entry entry, int batch) throws IOException {
    if (entry.index() <= machine.appliedIndex()) {
      return true;
    }
    if (entry.index() != machine.appliedIndex() + 1) {
      throw new IOException("entry " + entry.index() + " follows " + machine.appliedIndex());
    }
    if (target instanceof Target.AtTime at && entry.index() > Math.max(misdatedIndex, at.earlierIndex()) && entry.timeMillis() > at.time().toEpochMilli()) {
      return false;
    }
    switch (entry.type()) {
      case NORMAL -> machine.apply(batch == 1 ? upToTarget(entry) : entry);
      case MEMBERSHIP -> {
        MembershipChange change = MembershipChange.decode(entry.data());
        machine.applyMembership(entry, change, members.view().membership().with(change));
      }
    }
    term = entry.term();
    bytes += entry.sizeBytes();
    if (++batched >= batch || revisions.containsKey(entry.index())) {
      publish();
      revisions.replace(entry.index(), store.revision());
      return !reached();
    }
    return true;
  }

  /** One entry of a standby or of expired leases holds many revisions. This cuts off those behind the target. */
  private Entry upToTarget(Entry entry) {
    if (!(target instanceof Target.AtRevision at)) {
      return entry;
    }
    LogRequest request;
    try {
      request = LogRequests.parse(entry.data());
    } catch (IOException damaged) {
      // The state machine reports it.
      return entry;
    }
    LogRequest.Builder cut = request.toBuilder();
    if (request.hasLeaseExpiries()) {
      cut.getLeaseExpiriesBuilder().clearIds().addAllIds(expiringWithin(request.getLeaseExpiries().getIdsList(), at.revision() - store.revision()));
    } else if (request.getStandby().hasChanges() && !standby.get().getSeeding()) {
      List<SourceRow> rows = request.getStandby().getChanges().getRowsList().stream().filter(row -> row.getPair().getModRevision() <= at.revision()).toList();
      cut.getStandbyBuilder().getChangesBuilder().clearRows().addAllRows(rows);
    } else {
      return entry;
    }
    return new Entry(entry.term(), entry.index(), entry.type(), entry.timeMillis(), cut.build().toByteArray());
  }

  /** The first of these leases, up to the one that makes the last of so many revisions. A lease without keys makes none. */
  private List<Long> expiringWithin(List<Long> ids, long revisions) {
    int count = 0;
    for (long left = revisions; left > 0 && count < ids.size(); count++) {
      left -= leases.keyCount(ids.get(count)) > 0 ? 1 : 0;
    }
    return ids.subList(0, count);
  }

  /** Whether the revision that is wanted is there. A standby that loads a snapshot has it only when that is complete. */
  private boolean reached() {
    return target instanceof Target.AtRevision at && store.revision() >= at.revision() + (standby.get().getSeeding() ? 1 : 0);
  }

  private void publish() throws IOException {
    machine.endBatch(machine.appliedIndex());
    batched = 0;
    if (machine.wantsCheckpoint(bytes)) {
      checkpoint();
    }
  }

  private void checkpoint() throws IOException {
    machine.checkpoint(new SnapshotMeta(machine.appliedIndex(), term, members.view().membership()));
    bytes = 0;
  }

  /** Makes the result durable. In the middle of a reseed, that is the copy which the standby was serving. */
  void finish() throws IOException {
    publish();
    if (standby.get().hasSeedPosition()) {
      store.discardStaged();
      store.publish();
    }
    checkpoint();
  }

  long index() {
    return machine.appliedIndex();
  }

  MachineState state() {
    return machine.state();
  }
}
