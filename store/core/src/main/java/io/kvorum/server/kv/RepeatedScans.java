package io.kvorum.server.kv;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.apply.Selection;
import io.kvorum.server.share.Client;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Finds a transaction that scans the same keys many times. Neither its size nor that of its
 * response bounds that work, and all other writes wait while it is applied. Both branches count,
 * because choosing one is already a scan. Counting the keys of a range does not read them.
 */
final class RepeatedScans {
  static final int PASSES_MAX = 4;
  static final long EXTRA_KEYS_MAX = 100_000;

  private static final byte[] ALL_KEYS = {0};

  /** The limit of each query is the most keys that it visits. */
  private final List<RangeQuery> scans = new ArrayList<>();

  RepeatedScans(TxnRequest txn) {
    add(txn);
  }

  private void add(TxnRequest txn) {
    for (Compare compare : txn.getCompareList()) {
      add(compare.getKey(), compare.getRangeEnd(), 0, Long.MAX_VALUE);
    }
    txn.getSuccessList().forEach(this::add);
    txn.getFailureList().forEach(this::add);
  }

  private void add(RequestOp op) {
    if (op.hasRequestTxn()) {
      add(op.getRequestTxn());
    } else if (op.hasRequestDeleteRange()) {
      DeleteRangeRequest delete = op.getRequestDeleteRange();
      add(delete.getKey(), delete.getRangeEnd(), 0, Long.MAX_VALUE);
    } else if (op.hasRequestRange() && !op.getRequestRange().getCountOnly()) {
      RangeRequest range = op.getRequestRange();
      boolean stops = range.getLimit() > 0 && !Selection.visitsAllKeys(range);
      add(
          range.getKey(),
          range.getRangeEnd(),
          range.getRevision(),
          stops ? range.getLimit() : Long.MAX_VALUE);
    }
  }

  private void add(ByteString key, ByteString end, long revision, long keysMax) {
    if (!end.isEmpty()) {
      scans.add(new RangeQuery(key.toByteArray(), end.toByteArray(), revision, keysMax, true));
    }
  }

  /** Whether the transaction has enough ranges to exceed the limit. */
  boolean needsCheck() {
    return scans.size() > PASSES_MAX;
  }

  /** Returns OK, or the error for the user, whose name is empty without authentication. */
  Status check(ReadView view, String user) {
    long distinct = distinctKeys(view);
    long visited = 0;
    for (RangeQuery scan : scans) {
      // Reading a revision that does not exist fails later, with etcd's error.
      long revision = scan.revision();
      boolean exists = revision >= view.compactRevision() && revision <= view.revision();
      long keys = count(view, scan.key(), scan.end(), exists ? revision : 0);
      distinct = Math.max(distinct, keys);
      visited += Math.min(keys, scan.limit());
    }
    long limit = PASSES_MAX * distinct + EXTRA_KEYS_MAX;
    if (visited <= limit) {
      return Status.OK;
    }
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "kvorum: share exceeded: "
            + (user.isEmpty() ? "a client" : Client.ofUser(user).describe())
            + " may scan at most "
            + limit
            + " keys in this transaction, but its overlapping ranges have "
            + visited
            + "; use fewer ranges, or several transactions");
  }

  private long distinctKeys(ReadView view) {
    scans.sort(Comparator.comparing(RangeQuery::key, Arrays::compareUnsigned));
    long keys = 0;
    byte[] countedUpTo = {};
    for (RangeQuery scan : scans) {
      byte[] from = Arrays.compareUnsigned(scan.key(), countedUpTo) > 0 ? scan.key() : countedUpTo;
      if (Arrays.equals(scan.end(), ALL_KEYS)) {
        return keys + count(view, from, ALL_KEYS, 0);
      }
      if (Arrays.compareUnsigned(from, scan.end()) < 0) {
        keys += count(view, from, scan.end(), 0);
        countedUpTo = scan.end();
      }
    }
    return keys;
  }

  private static long count(ReadView view, byte[] key, byte[] end, long revision) {
    return view.range(new RangeQuery(key, end, revision, 0, true)).count();
  }
}
