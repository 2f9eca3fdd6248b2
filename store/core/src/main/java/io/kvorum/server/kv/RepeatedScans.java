package io.kvorum.server.kv;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.mvcc.KeySpan;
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
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds a transaction that scans the same keys many times. Neither its size nor that of its
 * response bounds that work, and all other writes wait while it is applied.
 *
 * <ol>
 *   <li>Only so many ranges may overlap. This bounds the work for keys that other requests put
 *       between this check and the apply step.
 *   <li>The scans may cost a few passes over their distinct keys, and a fixed amount more. A scan
 *       also visits deleted keys and the transaction's own puts, and it pays for values that it
 *       compares. Both branches count, because choosing one is already a scan.
 * </ol>
 *
 * <p>The index has the size of each range, so the check itself scans nothing.
 */
final class RepeatedScans {
  static final int OVERLAP_MAX = 1_024;
  static final int PASSES_MAX = 4;
  static final long EXTRA_KEYS_MAX = 10_000_000;

  /** Reading a key's record takes many times as long as passing the key in the index. */
  static final long EXTRA_RECORDS_MAX = 500_000;

  static final long EXTRA_KEYS_WITH_SHARES = 100_000;

  /** Comparing so many bytes of values takes about as long as visiting one key. */
  static final int VALUE_BYTES_PER_KEY = 1_024;

  private static final String TOO_MANY_KEYS =
      "may scan at most %s keys in this transaction, but its overlapping ranges have %s, including"
          + " deleted keys that are not compacted yet";

  private static final long ALL_KEYS = Long.MAX_VALUE;
  private static final Comparator<ByteString> KEY_ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** What a scan looks at for each key. */
  private enum Depth {
    INDEX,
    RECORD,
    VALUE
  }

  /**
   * One pass over a range.
   *
   * @param liveKeysMax the number of live keys after which it stops
   */
  private record Scan(KeySpan span, long liveKeysMax, Depth depth) {
    boolean comparesValues() {
      return depth == Depth.VALUE;
    }
  }

  private final List<Scan> scans = new ArrayList<>();
  private List<ByteString> putKeys = new ArrayList<>();
  private long putBytes;
  private boolean deletes;

  RepeatedScans(TxnRequest txn) {
    add(txn);
  }

  private void add(TxnRequest txn) {
    for (Compare compare : txn.getCompareList()) {
      boolean values = compare.getTarget() == Compare.CompareTarget.VALUE;
      add(compare.getKey(), compare.getRangeEnd(), ALL_KEYS, values ? Depth.VALUE : Depth.RECORD);
    }
    txn.getSuccessList().forEach(this::add);
    txn.getFailureList().forEach(this::add);
  }

  private void add(RequestOp op) {
    switch (op.getRequestCase()) {
      case REQUEST_TXN -> add(op.getRequestTxn());
      case REQUEST_RANGE -> add(op.getRequestRange());
      case REQUEST_DELETE_RANGE -> {
        DeleteRangeRequest delete = op.getRequestDeleteRange();
        add(delete.getKey(), delete.getRangeEnd(), ALL_KEYS, Depth.INDEX);
        deletes = true;
      }
      case REQUEST_PUT -> {
        putKeys.add(op.getRequestPut().getKey());
        putBytes += op.getRequestPut().getValue().size();
      }
      case REQUEST_NOT_SET -> {}
    }
  }

  private void add(RangeRequest range) {
    // The index has sums only for the present, so the count at an older revision can be a scan.
    boolean present = range.getRevision() <= 0;
    if (range.getCountOnly() && present) {
      return;
    }
    boolean page = range.getLimit() > 0 && !Selection.visitsAllKeys(range);
    Depth depth =
        range.getSortTarget() == RangeRequest.SortTarget.VALUE ? Depth.VALUE : Depth.RECORD;
    add(
        range.getKey(),
        range.getRangeEnd(),
        page && present ? range.getLimit() : ALL_KEYS,
        page || range.getCountOnly() ? Depth.INDEX : depth);
  }

  private void add(ByteString key, ByteString end, long liveKeysMax, Depth depth) {
    if (!end.isEmpty() || depth == Depth.VALUE) {
      KeySpan span = KeySpan.ofRequest(key.toByteArray(), end.toByteArray());
      if (!span.isEmpty()) {
        scans.add(new Scan(span, liveKeysMax, depth));
      }
    }
  }

  /** Whether the transaction has enough ranges to exceed a limit. */
  boolean needsCheck() {
    return scans.size() > PASSES_MAX;
  }

  /**
   * Returns OK, or the error for the user.
   *
   * @param user is empty without authentication
   * @param shares whether clients are held to their shares, which allows less
   */
  Status check(ReadView view, String user, boolean shares) {
    // Both branches may put the same key.
    putKeys = putKeys.stream().distinct().sorted(KEY_ORDER).toList();
    long onePass = 0;
    for (KeySpan span : union(scans)) {
      onePass += keys(view, new Scan(span, ALL_KEYS, Depth.INDEX));
    }
    for (KeySpan span : union(scans.stream().filter(Scan::comparesValues).toList())) {
      onePass += values(view, span);
    }
    long visited = 0;
    long read = 0;
    for (Scan scan : scans) {
      long cost = keys(view, scan) + (scan.comparesValues() ? values(view, scan.span()) : 0);
      visited += cost;
      read += scan.depth() == Depth.INDEX ? 0 : cost;
    }
    long visitedMax = PASSES_MAX * onePass + (shares ? EXTRA_KEYS_WITH_SHARES : EXTRA_KEYS_MAX);
    long readMax = PASSES_MAX * onePass + EXTRA_RECORDS_MAX;
    String rule;
    if (visited > visitedMax) {
      rule = TOO_MANY_KEYS.formatted(visitedMax, visited);
    } else if (read > readMax) {
      rule = TOO_MANY_KEYS.formatted(readMax, read);
    } else if (overlapsTooOften()) {
      rule = "may not cover the same key with more than " + OVERLAP_MAX + " of its ranges";
    } else {
      return Status.OK;
    }
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "kvorum: %s: %s %s; use fewer ranges, or several transactions"
            .formatted(
                shares ? "share exceeded" : "transaction scans too much",
                user.isEmpty() ? "a client" : Client.ofUser(user).describe(),
                rule));
  }

  private boolean overlapsTooOften() {
    scans.sort(Comparator.comparing(scan -> scan.span().from(), Arrays::compareUnsigned));
    var open =
        new PriorityQueue<KeySpan>(
            Comparator.comparing(KeySpan::to, Comparator.nullsLast(Arrays::compareUnsigned)));
    for (Scan scan : scans) {
      while (!open.isEmpty() && !open.peek().contains(scan.span().from())) {
        open.remove();
      }
      open.add(scan.span());
      if (open.size() > OVERLAP_MAX) {
        return true;
      }
    }
    return false;
  }

  private static List<KeySpan> union(List<Scan> overlapping) {
    return KeySpan.union(overlapping.stream().map(Scan::span).toList());
  }

  /** Returns the most keys that a scan visits. */
  private long keys(ReadView view, Scan scan) {
    KeySpan span = scan.span();
    long ownPuts = ownPuts(span);
    long keys = view.indexedKeys(span.from(), span.rangeEnd()) + ownPuts;
    // After a delete of this transaction, a page may have to pass every key.
    if (scan.liveKeysMax() == ALL_KEYS || deletes) {
      return keys;
    }
    long live = view.sizes().of(span.from(), span.to()).keys() + ownPuts;
    return keys - Math.max(0, live - scan.liveKeysMax());
  }

  /** Returns what comparing the values of a range costs, in keys. */
  private long values(ReadView view, KeySpan span) {
    long storedBytes = view.sizes().of(span.from(), span.to()).liveBytes();
    return (storedBytes + (ownPuts(span) > 0 ? putBytes : 0)) / VALUE_BYTES_PER_KEY;
  }

  private int ownPuts(KeySpan span) {
    return (span.to() == null ? putKeys.size() : putsBefore(span.to())) - putsBefore(span.from());
  }

  private int putsBefore(byte[] key) {
    int found = Collections.binarySearch(putKeys, ByteString.copyFrom(key), KEY_ORDER);
    return found < 0 ? -found - 1 : found;
  }
}
