package io.kvorum.server.kv;

import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.Compare.CompareTarget;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.apply.Pairs;
import io.kvorum.server.apply.ResponseBudget;
import io.kvorum.server.apply.ResponseTooLargeException;
import io.kvorum.server.apply.Selection;
import io.kvorum.server.apply.TxnPath;
import io.kvorum.server.apply.ViewReader;
import java.util.List;

/**
 * Measures the response to a write before the write is proposed, so that a write whose response
 * cannot fit into memory is rejected while nothing has changed. The check uses this member's
 * current state; the response is measured again when the write is applied.
 */
final class WriteResponseCheck {
  /** Writes that return at most this many key-value pairs are not measured. */
  private static final long FEW_PAIRS = 8;

  private WriteResponseCheck() {}

  /** Whether the transaction may return many pairs; does not look at the store. */
  static boolean isNeeded(TxnRequest txn) {
    return mostPairs(txn) > FEW_PAIRS;
  }

  /**
   * Whether the transaction may read values when it is applied. Running the check first brings them
   * into the page cache, so that the Raft thread does not wait for the disk or for a repair.
   */
  static boolean readsValues(TxnRequest txn) {
    return mostPairs(txn) > 0 || comparesOrKeepsValues(txn);
  }

  private static boolean comparesOrKeepsValues(TxnRequest txn) {
    for (int i = 0; i < txn.getCompareCount(); i++) {
      if (txn.getCompare(i).getTarget() == CompareTarget.VALUE) {
        return true;
      }
    }
    return comparesOrKeepsValues(txn.getSuccessList())
        || comparesOrKeepsValues(txn.getFailureList());
  }

  private static boolean comparesOrKeepsValues(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (op.getRequestPut().getIgnoreValue()
          || (op.hasRequestTxn() && comparesOrKeepsValues(op.getRequestTxn()))) {
        return true;
      }
    }
    return false;
  }

  private static long mostPairs(TxnRequest txn) {
    return Math.max(mostPairs(txn.getSuccessList()), mostPairs(txn.getFailureList()));
  }

  private static long mostPairs(List<RequestOp> ops) {
    long sum = 0;
    for (RequestOp op : ops) {
      sum += op.hasRequestTxn() ? mostPairs(op.getRequestTxn()) : mostPairs(returned(op));
    }
    return sum;
  }

  private static long mostPairs(RangeRequest range) {
    if (range == null || range.getCountOnly()) {
      return 0;
    }
    if (range.getRangeEnd().isEmpty()) {
      return 1;
    }
    return range.getLimit() > 0 ? Math.min(range.getLimit(), FEW_PAIRS + 1) : FEW_PAIRS + 1;
  }

  /** The range whose pairs an operation returns, or null. */
  private static RangeRequest returned(RequestOp op) {
    if (op.getRequestPut().getPrevKv()) {
      return RangeRequest.newBuilder().setKey(op.getRequestPut().getKey()).build();
    }
    if (op.getRequestDeleteRange().getPrevKv()) {
      return RangeRequest.newBuilder()
          .setKey(op.getRequestDeleteRange().getKey())
          .setRangeEnd(op.getRequestDeleteRange().getRangeEnd())
          .build();
    }
    return op.hasRequestRange() ? op.getRequestRange() : null;
  }

  /**
   * Measures the response without building it.
   *
   * @param limitBytes the heap that the response may use when the write is applied
   * @param sorting the budget for the records that are held while a range is sorted
   * @throws ResponseTooLargeException if the response does not fit
   */
  static void run(ViewReader reader, TxnRequest txn, long limitBytes, ResponseBudget sorting) {
    TxnPath path = TxnPath.of(reader, txn);
    if (path.refusal(reader, lease -> true, reader.view().compactRevision()) != null) {
      // The error is reported when the write is applied.
      return;
    }
    ResponseBudget.Reservation measured = new ResponseBudget(limitBytes).open();
    path.run(op -> {
      Record kept =
          op.getRequestPut().getIgnoreValue()
              ? reader.get(op.getRequestPut().getKey().toByteArray())
              : null;
      if (kept != null) {
        reader.fetch(kept, Record.Part.VALUE);
      }
      RangeRequest range = returned(op);
      if (range != null) {
        try (ResponseBudget.Reservation held = sorting.open()) {
          Selection selection = Selection.of(reader, range, held);
          measured.add(held.bytes());
          Pairs.reserve(selection.records(), range.getKeysOnly(), measured);
        }
      }
      return null;
    });
  }
}
