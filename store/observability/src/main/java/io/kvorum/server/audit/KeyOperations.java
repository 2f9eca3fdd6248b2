package io.kvorum.server.audit;

import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeResponse;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.protocol.v1.PutWithLeaseResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists the puts and deletes of a request. With a response, they are those that ran. Without one,
 * they are those that the request asked for, in both branches of a transaction.
 */
final class KeyOperations {
  /** The number of operations in a shortened list. */
  static final int BRIEF = 10;

  private KeyOperations() {}

  /** Returns the first operations of a request without a response, and adds their total count. */
  static List<Fields> brief(Object request, RevokedKeys revoked, Fields event) {
    if (!(request instanceof TxnRequest txn)) {
      return of(request, null, revoked, event);
    }
    List<Fields> operations = new ArrayList<>();
    int total = addRequested(txn, BRIEF, operations);
    if (total > BRIEF) {
      event.number("operations_total", total);
    }
    return operations;
  }

  /**
   * Returns the operations, and adds what concerns all of them to the event.
   *
   * @param request null if the call ended before its request arrived
   * @param response null if there is none
   */
  static List<Fields> of(Object request, Object response, RevokedKeys revoked, Fields event) {
    List<Fields> operations = new ArrayList<>(1);
    switch (request) {
      case PutRequest put -> {
        operations.add(put(put));
        if (response instanceof PutResponse done) {
          event.number("revision", done.getHeader().getRevision());
        }
      }
      case PutWithLeaseRequest put -> {
        long lease = put.getLease();
        if (response instanceof PutWithLeaseResponse done) {
          lease = done.getLease();
          event.number("revision", done.getHeader().getRevision());
        }
        operations.add(new Fields().text("op", "put").key("key", put.getKey()).id("lease", lease));
      }
      case DeleteRangeRequest delete when response instanceof DeleteRangeResponse done -> {
        event.number("revision", done.getHeader().getRevision());
        operations.add(delete(delete).number("deleted", done.getDeleted()));
      }
      case DeleteRangeRequest delete -> operations.add(delete(delete));
      case TxnRequest txn when response instanceof TxnResponse done -> {
        event.number("revision", done.getHeader().getRevision());
        event.flag("succeeded", done.getSucceeded());
        addExecuted(txn, done, operations);
      }
      case TxnRequest txn -> addRequested(txn, Integer.MAX_VALUE, operations);
      case LeaseRevokeRequest revoke when response instanceof LeaseRevokeResponse done -> {
        RevokedKeys.Deleted deleted = revoked.take(revoke.getID());
        event.number("revision", done.getHeader().getRevision());
        event.number("deleted", deleted.count());
        deleted
            .firstKeys()
            .forEach(key -> operations.add(new Fields().text("op", "delete").key("key", key)));
      }
      case null, default -> {}
    }
    return operations;
  }

  private static void addExecuted(TxnRequest txn, TxnResponse done, List<Fields> operations) {
    List<RequestOp> branch = done.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
    for (int i = 0; i < branch.size(); i++) {
      RequestOp op = branch.get(i);
      ResponseOp result = done.getResponses(i);
      switch (op.getRequestCase()) {
        case REQUEST_PUT -> operations.add(put(op.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            operations.add(
                delete(op.getRequestDeleteRange())
                    .number("deleted", result.getResponseDeleteRange().getDeleted()));
        case REQUEST_TXN -> addExecuted(op.getRequestTxn(), result.getResponseTxn(), operations);
        case REQUEST_RANGE, REQUEST_NOT_SET -> {}
      }
    }
  }

  /** Lists operations up to a limit, and returns the number of all. */
  private static int addRequested(TxnRequest txn, int limit, List<Fields> operations) {
    return addRequested(txn.getSuccessList(), "success", limit, operations)
        + addRequested(txn.getFailureList(), "failure", limit, operations);
  }

  /** Each operation is marked with the branch of the outermost transaction. */
  private static int addRequested(
      List<RequestOp> ops, String branch, int limit, List<Fields> operations) {
    int total = 0;
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()) {
        total += addRequested(op.getRequestTxn().getSuccessList(), branch, limit, operations);
        total += addRequested(op.getRequestTxn().getFailureList(), branch, limit, operations);
      } else if (op.hasRequestPut() || op.hasRequestDeleteRange()) {
        total++;
        if (operations.size() < limit) {
          Fields change =
              op.hasRequestPut() ? put(op.getRequestPut()) : delete(op.getRequestDeleteRange());
          operations.add(change.text("branch", branch));
        }
      }
    }
    return total;
  }

  private static Fields put(PutRequest put) {
    return new Fields().text("op", "put").key("key", put.getKey()).id("lease", put.getLease());
  }

  private static Fields delete(DeleteRangeRequest delete) {
    return RequestDetails.range(
        new Fields().text("op", "delete"), delete.getKey(), delete.getRangeEnd());
  }
}
