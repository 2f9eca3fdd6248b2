package io.kvorum.server.kv;

import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import java.util.List;

/** How a transaction is served. */
public enum TxnKind {
  /** It may change something: through the log. */
  WRITE,
  /** It only reads, in both branches and all nested ones: a linearizable read, without a log entry. */
  LINEARIZABLE_READ,
  /** It only reads, has at least one range, and all its ranges are serializable: the local state at once. */
  SERIALIZABLE_READ;

  /** Without nesting, a transaction has at most this many comparisons and operations by default. */
  private static final int SMALL_OPERATIONS_MAX = 256;

  /** Looks at all operations, nested ones too. */
  public static TxnKind of(TxnRequest request) {
    Ops ops = new Ops();
    ops.visit(request);
    if (ops.writes) {
      return WRITE;
    }
    return ops.ranges > 0 && ops.ranges == ops.serializable ? SERIALIZABLE_READ : LINEARIZABLE_READ;
  }

  /** Returns the most comparisons and operations that it may run, including nested ones. */
  public static int operations(TxnRequest request) {
    return request.getCompareCount() + Math.max(operations(request.getSuccessList()), operations(request.getFailureList()));
  }

  private static int operations(List<RequestOp> ops) {
    int sum = ops.size();
    for (RequestOp op : ops) {
      sum += op.hasRequestTxn() ? operations(op.getRequestTxn()) : 0;
    }
    return sum;
  }

  /** Whether it reads, compares or deletes a range of keys, or has very many operations. */
  public static boolean visitsManyKeys(TxnRequest request) {
    return !isSmall(request) || deletesRange(request.getSuccessList()) || deletesRange(request.getFailureList());
  }

  private static boolean deletesRange(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()
          ? deletesRange(op.getRequestTxn().getSuccessList()) || deletesRange(op.getRequestTxn().getFailureList())
          : !op.getRequestDeleteRange().getRangeEnd().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Whether it reads or compares only a few single keys: cheap enough to be answered on any thread. */
  static boolean isSmall(TxnRequest request) {
    return operations(request) <= SMALL_OPERATIONS_MAX && singleKeys(request);
  }

  private static boolean singleKeys(TxnRequest request) {
    for (Compare compare : request.getCompareList()) {
      if (!compare.getRangeEnd().isEmpty()) {
        return false;
      }
    }
    return singleKeys(request.getSuccessList()) && singleKeys(request.getFailureList());
  }

  private static boolean singleKeys(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (op.hasRequestTxn() ? !singleKeys(op.getRequestTxn()) : !op.getRequestRange().getRangeEnd().isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private static final class Ops {
    private boolean writes;
    private int ranges;
    private int serializable;

    void visit(TxnRequest request) {
      visit(request.getSuccessList());
      visit(request.getFailureList());
    }

    private void visit(List<RequestOp> ops) {
      for (RequestOp op : ops) {
        switch (op.getRequestCase()) {
          case REQUEST_RANGE -> {
            ranges++;
            serializable += op.getRequestRange().getSerializable() ? 1 : 0;
          }
          case REQUEST_TXN -> visit(op.getRequestTxn());
          case REQUEST_PUT, REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> writes = true;
        }
      }
    }
  }
}
