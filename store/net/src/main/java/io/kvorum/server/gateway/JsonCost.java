package io.kvorum.server.gateway;

import com.google.protobuf.Message;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesResponse;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseOp;
import io.kvorum.protocol.etcdserverpb.TxnResponse;

/** Estimates the memory that a response uses until its JSON form has been sent to the client. */
final class JsonCost {
  /**
   * Covers the message and its JSON form, which is a third longer, both on the heap and in network
   * buffers.
   */
  private static final long BYTES_PER_BYTE = 4;

  /** Covers the objects of a key-value pair and two copies of its field names. */
  private static final long BYTES_PER_PAIR = 300;

  private static final long BYTES_PER_LIST_ENTRY = 80;

  private JsonCost() {}

  static long of(Message response) {
    return BYTES_PER_BYTE * response.getSerializedSize() + ofItems(response);
  }

  private static long ofItems(Message response) {
    return switch (response) {
      case RangeResponse range -> BYTES_PER_PAIR * range.getKvsCount();
      case DeleteRangeResponse delete -> BYTES_PER_PAIR * delete.getPrevKvsCount();
      case TxnResponse txn -> txn.getResponsesList().stream().mapToLong(JsonCost::ofItems).sum();
      case ResponseOp op ->
          ofItems(op.getResponseRange())
              + ofItems(op.getResponseDeleteRange())
              + ofItems(op.getResponseTxn());
      case LeaseLeasesResponse leases -> BYTES_PER_LIST_ENTRY * leases.getLeasesCount();
      case LeaseTimeToLiveResponse lease -> BYTES_PER_LIST_ENTRY * lease.getKeysCount();
      default -> 0;
    };
  }
}
