package io.kvorum.server.offline;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog.LostPut;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.apply.Machine;
import io.kvorum.server.apply.WaitingCalls;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.lease.Lessor;
import io.kvorum.server.runtime.Replay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Applies the committed entries of a stopped member, and tracks which keys damage makes uncertain.
 *
 * <p>The replay is exact until an entry is missing or depends on a damaged value. From then on,
 * revisions and values may differ from the cluster's, so conditions could come out differently.
 * Only unconditional writes are still applied, and the keys of all others become uncertain.
 */
final class OfflineReplay {
  private static final long BATCH_BYTES = 16L << 20;

  private final MvccStore store;
  private final Members members;
  private final Machine machine;
  private final NavigableMap<byte[], LostPut> lost;

  /** Each key that a skipped entry names, with the store's revision at that time. */
  private final NavigableMap<byte[], Long> skipped = new TreeMap<>(Arrays::compareUnsigned);

  private Optional<String> firstUndecidable = Optional.empty();
  private boolean exact = true;
  private long uncertainUpTo;
  private long lastIndex;
  private long batchBytes;

  /** {@code lost} has the keys whose values are damaged as of the store's checkpoint. */
  OfflineReplay(Genesis genesis, MvccStore store, NavigableMap<byte[], LostPut> lost) {
    this.store = store;
    this.lost = lost;
    this.members = new Members(genesis);
    Machine.Parts parts =
        new Machine.Parts(
            store, new Lessor(System::nanoTime), members, new Alarms(), new AuthState());
    this.machine = new Machine(parts, WaitingCalls.NONE, List.of());
    this.lastIndex = machine.appliedIndex();
  }

  /** Notes that unknown changes are lost, which may be newer than any key up to this revision. */
  void changesLostUpTo(long revision) {
    exact = false;
    uncertainUpTo = Math.max(uncertainUpTo, revision);
  }

  void run(OfflineLog log) throws IOException {
    log.forEach(lastIndex + 1, log.committed(), this::apply);
    long revision = publish();
    boolean lostAfterCommit = !log.wal().missing(lastIndex + 1, log.summary().last()).isEmpty();
    if (lostAfterCommit || log.isEndLost()) {
      changesLostUpTo(revision);
    }
  }

  private void apply(Entry entry) {
    if (entry.index() != lastIndex + 1) {
      changesLostUpTo(publish());
    }
    lastIndex = entry.index();
    if (exact && !lost.isEmpty() && operations(request(entry)).stream().anyMatch(this::readsLost)) {
      exact = false;
      firstUndecidable =
          Optional.of("entry " + lastIndex + " of the WAL depends on a damaged value");
    }
    if (exact) {
      Replay.apply(machine, members, entry);
      batchBytes += entry.sizeBytes();
      if (batchBytes >= BATCH_BYTES) {
        publish();
      }
    } else if (entry.type() == EntryType.NORMAL) {
      applyIfUnconditional(entry);
    }
  }

  private void applyIfUnconditional(Entry entry) {
    LogRequest request = request(entry);
    List<RequestOp> operations = operations(request);
    long before = publish();
    if (request.hasStandby()) {
      changesLostUpTo(before);
    } else if (operations.stream().anyMatch(OfflineReplay::isConditional)) {
      operations.forEach(operation -> skip(operation, before));
    } else if (!request.hasCompaction()) {
      // The machine accepts no gap in the indexes.
      long index = machine.appliedIndex() + 1;
      machine.apply(new Entry(entry.term(), index, entry.type(), entry.timeMillis(), entry.data()));
      if (publish() == before && operations.stream().anyMatch(RequestOp::hasRequestPut)) {
        // The cluster may have accepted it, for example because a lost entry granted its lease.
        operations.forEach(operation -> skip(operation, before));
      }
    }
  }

  private void skip(RequestOp operation, long revision) {
    DeleteRangeRequest delete = operation.getRequestDeleteRange();
    if (operation.hasRequestPut()) {
      skipped.put(operation.getRequestPut().getKey().toByteArray(), revision);
    } else if (!delete.getRangeEnd().isEmpty()) {
      changesLostUpTo(revision);
    } else if (operation.hasRequestDeleteRange()) {
      skipped.put(delete.getKey().toByteArray(), revision);
    }
  }

  private long publish() {
    batchBytes = 0;
    machine.endBatch(machine.appliedIndex());
    return store.revision();
  }

  private static LogRequest request(Entry entry) {
    return entry.type() == EntryType.NORMAL
        ? EtcdRequests.parse(entry.data()).orElse(LogRequest.getDefaultInstance())
        : LogRequest.getDefaultInstance();
  }

  /** Returns all operations on keys, including the transactions and both of their branches. */
  private static List<RequestOp> operations(LogRequest request) {
    RequestOp.Builder top = RequestOp.newBuilder();
    if (request.hasPut() || request.hasPutWithLease()) {
      top.setRequestPut(request.hasPut() ? request.getPut() : request.getPutWithLease().getPut());
    } else if (request.hasDeleteRange()) {
      top.setRequestDeleteRange(request.getDeleteRange());
    } else if (request.hasTxn()) {
      top.setRequestTxn(request.getTxn());
    }
    List<RequestOp> all = new ArrayList<>(List.of(top.build()));
    for (int i = 0; i < all.size(); i++) {
      TxnRequest txn = all.get(i).getRequestTxn();
      all.addAll(txn.getSuccessList());
      all.addAll(txn.getFailureList());
    }
    return all;
  }

  private static boolean isConditional(RequestOp operation) {
    PutRequest put = operation.getRequestPut();
    return put.getIgnoreValue()
        || put.getIgnoreLease()
        || operation.getRequestTxn().getCompareCount() > 0;
  }

  private boolean readsLost(RequestOp operation) {
    PutRequest put = operation.getRequestPut();
    return (put.getIgnoreValue() && lost.containsKey(put.getKey().toByteArray()))
        || operation.getRequestTxn().getCompareList().stream().anyMatch(this::readsLost);
  }

  private boolean readsLost(Compare compare) {
    byte[] from = compare.getKey().toByteArray();
    byte[] end = compare.getRangeEnd().toByteArray();
    boolean unbounded = Arrays.equals(end, new byte[] {0});
    return lost.tailMap(from, true).entrySet().stream()
        .takeWhile(put ->
            unbounded
                || Arrays.equals(put.getKey(), from)
                || Arrays.compareUnsigned(put.getKey(), end) < 0)
        .anyMatch(put ->
            switch (compare.getTarget()) {
              case MOD, LEASE -> false;
              case CREATE, VERSION -> !put.getValue().versionKnown();
              case VALUE, UNRECOGNIZED -> true;
            });
  }

  /** Describes the first entry whose outcome depends on a damaged value. */
  Optional<String> firstUndecidable() {
    return firstUndecidable;
  }

  /** Whether a change that was lost or skipped may be newer than this record of a key. */
  boolean isUncertain(Record record) {
    return record.main() <= Math.max(uncertainUpTo, skipped.getOrDefault(record.key(), 0L));
  }

  Set<byte[]> skippedKeys() {
    return skipped.keySet();
  }

  MachineState state() {
    return machine.state();
  }
}
