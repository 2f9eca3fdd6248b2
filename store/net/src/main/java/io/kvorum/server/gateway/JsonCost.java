package io.kvorum.server.gateway;

import com.google.protobuf.Message;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesResponse;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseOp;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.server.base.MemoryShares;

/** Estimates the memory that a message uses on its way from or to JSON. */
final class JsonCost {
  /**
   * Covers the message and its JSON form, which is a third longer, both on the heap and in network
   * buffers.
   */
  private static final long BYTES_PER_BYTE = 4;

  /** Covers the objects of a key-value pair and two copies of its field names. */
  private static final long BYTES_PER_PAIR = 300;

  private static final long BYTES_PER_LIST_ENTRY = 80;

  /** Covers the objects of one name or value of a request, in the tree and in the message. */
  private static final long BYTES_PER_VALUE = 128;

  private static final char LATIN_1_MAX = 0xff;

  private JsonCost() {}

  /**
   * The parser builds a tree of the whole text, unknown fields included. Each name or value follows
   * a separator. Those in strings count too, but base64 has none.
   */
  static long ofParsing(String json) {
    long values = 0;
    long bytesPerChar = 1;
    for (int i = 0; i < json.length(); i++) {
      char next = json.charAt(i);
      if (next == '{' || next == '[' || next == ',' || next == ':') {
        values++;
      } else if (next > LATIN_1_MAX) {
        bytesPerChar = Character.BYTES;
      }
    }
    return MemoryShares.JSON_COPIES * bytesPerChar * json.length() + BYTES_PER_VALUE * values;
  }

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
