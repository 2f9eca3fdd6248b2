package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;

/**
 * The keys of one instance. They are next to each other, so that one range reads or watches them,
 * and the permission for a service's prefix covers them.
 *
 * @param entry the key that consumers read
 */
record InstanceKeys(ByteString entry) {
  private static final ByteString DRAINED = ByteString.copyFromUtf8("#kvorum-drained");
  private static final ByteString OVERRIDE = ByteString.copyFromUtf8("#kvorum-override");
  private static final ByteString END = ByteString.copyFromUtf8("#kvorum.");

  /** Returns the keys of the instance that any one of its keys belongs to. */
  static InstanceKeys containing(ByteString key) {
    for (ByteString suffix : List.of(DRAINED, OVERRIDE)) {
      if (key.endsWith(suffix)) {
        return new InstanceKeys(key.substring(0, key.size() - suffix.size()));
      }
    }
    return new InstanceKeys(key);
  }

  /** Holds the entry while the instance is drained, under the instance's lease. */
  ByteString drained() {
    return entry.concat(DRAINED);
  }

  /** Holds the {@link InstanceOverride}, under a lease of its own. */
  ByteString override() {
    return entry.concat(OVERRIDE);
  }

  /** Returns the end of the range that this access may read, which is empty for a single key. */
  ByteString rangeEnd(Access access) {
    return access == Access.ALL_KEYS ? entry.concat(END) : ByteString.EMPTY;
  }

  RangeRequest read(Access access) {
    return RangeRequest.newBuilder().setKey(entry).setRangeEnd(rangeEnd(access)).build();
  }

  /**
   * Returns a transaction that makes the changes only if the keys are still as expected. In either
   * case it reads them, for {@link #stateAfter}.
   */
  TxnRequest commit(Access access, InstanceState expected, List<RequestOp> changes) {
    RequestOp read = RequestOp.newBuilder().setRequestRange(read(access)).build();
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addCompare(unchanged(entry, expected.entryPair()));
    if (access == Access.ALL_KEYS) {
      txn.addCompare(unchanged(drained(), expected.drainedPair()))
          .addCompare(unchanged(override(), expected.overridePair()));
    }
    return txn.addAllSuccess(changes).addSuccess(read).addFailure(read).build();
  }

  InstanceState stateAfter(TxnResponse commit) {
    return new InstanceState(
        this,
        commit.getHeader().getRevision(),
        commit.getResponses(commit.getResponsesCount() - 1).getResponseRange().getKvsList());
  }

  private static Compare unchanged(ByteString key, KeyValue expected) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(Compare.CompareResult.EQUAL)
        .setModRevision(expected.getModRevision())
        .build();
  }

  static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }
}
