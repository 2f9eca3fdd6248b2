package io.kvorum.server.apply;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.RangeSize;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.QuotaChange;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.protocol.v1.QuotaDeleteResponse;
import io.kvorum.protocol.v1.QuotaSetResponse;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.quota.QuotaCheck;
import io.kvorum.server.quota.QuotaTable;
import io.kvorum.server.quota.Sizes;
import io.kvorum.server.quota.Violation;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The replicated quotas by prefix. Their usage is not kept here: the key index has the size of any
 * prefix, however its keys were written. The raft thread writes, and any thread reads.
 */
public final class Quotas implements MachinePart {
  private final Writes writes;
  private final MemberState members;

  /** Not replicated. It has at most one entry for each quota. */
  private final Map<ByteString, Long> rejections = new ConcurrentHashMap<>();

  private volatile QuotaTable table = QuotaTable.EMPTY;

  Quotas(Writes writes, MemberState members) {
    this.writes = writes;
    this.members = members;
  }

  public QuotaTable table() {
    return table;
  }

  /** Returns how many writes of this member's own clients a quota has refused. */
  public long rejections(ByteString prefix) {
    return rejections.getOrDefault(prefix, 0L);
  }

  /** Counts a write of this member's clients that a quota, or its prefix's share, has refused. */
  public void countRejection(ByteString prefix) {
    rejections.merge(prefix, 1L, Long::sum);
  }

  Result apply(long index, QuotaChange change) {
    members.enterFeatureLevel(FeatureLevel.STANDBY_AND_QUOTAS);
    return switch (change.getChangeCase()) {
      case SET -> set(change.getSet());
      case DELETE -> delete(change.getDelete());
      case CHANGE_NOT_SET ->
          throw new EntryException(
              index, "this version does not know this change of quotas; upgrade this member");
    };
  }

  private Result set(Quota quota) {
    if (table.all().size() >= QuotaTable.QUOTAS_MAX && !table.has(quota.getPrefix())) {
      return new Result.Rejection(
          Status.FAILED_PRECONDITION.withDescription(
              "cannot set the quota: the cluster already has "
                  + QuotaTable.QUOTAS_MAX
                  + " quotas, which is the limit; delete one first"));
    }
    table = table.with(quota);
    KeySpan span = KeySpan.ofPrefix(quota.getPrefix().toByteArray());
    WriteTxn txn = writes.begin();
    RangeSize used = txn.size(span.from(), span.to());
    writes.end(txn);
    return new Result.Answer(
        QuotaSetResponse.newBuilder()
            .setHeader(KeyApplier.header(writes.revision()))
            .setUsage(Sizes.message(used))
            .build());
  }

  private Result delete(ByteString prefix) {
    boolean existed = table.has(prefix);
    table = table.without(prefix);
    rejections.remove(prefix);
    return new Result.Answer(
        QuotaDeleteResponse.newBuilder()
            .setHeader(KeyApplier.header(writes.revision()))
            .setDeleted(existed)
            .build());
  }

  /** Checks a put in a transaction that has changed nothing yet. */
  Optional<Result> rejection(WriteTxn txn, PutRequest put, boolean heard) {
    if (table.isEmpty()) {
      return Optional.empty();
    }
    QuotaCheck check = new QuotaCheck(table, txn);
    check.put(put);
    return check.violation().map(violation -> reject(violation, heard));
  }

  /** Checks all operations on a validated path, in a transaction that has changed nothing yet. */
  Optional<Result> rejection(WriteTxn txn, TxnPath path, boolean heard) {
    if (table.isEmpty()) {
      return Optional.empty();
    }
    QuotaCheck check = new QuotaCheck(table, txn);
    add(path, check);
    return check.violation().map(violation -> reject(violation, heard));
  }

  private static void add(TxnPath path, QuotaCheck check) {
    Iterator<TxnPath> nested = path.nested().iterator();
    for (RequestOp op : path.ops()) {
      switch (op.getRequestCase()) {
        case REQUEST_PUT -> check.put(op.getRequestPut());
        case REQUEST_DELETE_RANGE -> check.delete(op.getRequestDeleteRange());
        case REQUEST_TXN -> add(nested.next(), check);
        case REQUEST_RANGE, REQUEST_NOT_SET -> {}
      }
    }
  }

  private Result reject(Violation violation, boolean heard) {
    if (heard) {
      countRejection(violation.quota().getPrefix());
    }
    return new Result.Rejection(violation.status());
  }

  @Override
  public void save(MachineState.Builder checkpoint) {
    checkpoint.addAllQuotas(table.all());
  }

  @Override
  public void restore(MachineState checkpoint) {
    table = new QuotaTable(checkpoint.getQuotasList());
    rejections.keySet().removeIf(prefix -> !table.has(prefix));
  }
}
