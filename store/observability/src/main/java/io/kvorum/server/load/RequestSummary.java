package io.kvorum.server.load;

import com.google.protobuf.AbstractMessageLite;
import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.server.kv.RangeReply;

/** What may be told about a request: never a value, and never anything of an Auth request. */
record RequestSummary(ByteString key, ByteString rangeEnd, long limit) {
  static final RequestSummary NONE = ofKey(ByteString.EMPTY);

  static RequestSummary of(Object request) {
    return switch (request) {
      case PutRequest put -> ofKey(put.getKey());
      case RangeRequest range ->
          new RequestSummary(range.getKey(), range.getRangeEnd(), range.getLimit());
      case TxnRequest txn -> ofTxn(txn);
      case DeleteRangeRequest delete ->
          new RequestSummary(delete.getKey(), delete.getRangeEnd(), 0);
      case PutWithLeaseRequest put -> ofKey(put.getKey());
      case WatchRequest watch -> ofKey(watch.getCreateRequest().getKey());
      default -> NONE;
    };
  }

  private static RequestSummary ofKey(ByteString key) {
    return new RequestSummary(key, ByteString.EMPTY, 0);
  }

  private static RequestSummary ofTxn(TxnRequest txn) {
    if (txn.getSuccessCount() + txn.getFailureCount() == 0) {
      return txn.getCompareCount() == 0 ? NONE : ofKey(txn.getCompare(0).getKey());
    }
    RequestOp first = txn.getSuccessCount() > 0 ? txn.getSuccess(0) : txn.getFailure(0);
    return switch (first.getRequestCase()) {
      case REQUEST_RANGE -> of(first.getRequestRange());
      case REQUEST_PUT -> of(first.getRequestPut());
      case REQUEST_DELETE_RANGE -> of(first.getRequestDeleteRange());
      case REQUEST_TXN -> ofTxn(first.getRequestTxn());
      case REQUEST_NOT_SET -> NONE;
    };
  }

  /** The encoded size of a request or response. Watch responses are counted by their watcher. */
  static long bytes(Object message) {
    // Checks for classes are faster than a switch or a check for an interface.
    if (message instanceof RangeReply reply) {
      return reply.size();
    }
    return message instanceof AbstractMessageLite<?, ?> decoded ? decoded.getSerializedSize() : 0;
  }

  /** The number of keys in the ranges that a response has read or deleted. */
  static long count(Object response) {
    return switch (response) {
      case RangeReply reply -> reply.count();
      case DeleteRangeResponse delete -> delete.getDeleted();
      case TxnResponse txn -> {
        long sum = 0;
        for (int i = 0; i < txn.getResponsesCount(); i++) {
          ResponseOp op = txn.getResponses(i);
          sum += op.getResponseRange().getCount() + op.getResponseDeleteRange().getDeleted();
          sum += op.hasResponseTxn() ? count(op.getResponseTxn()) : 0;
        }
        yield sum;
      }
      default -> 0;
    };
  }
}
