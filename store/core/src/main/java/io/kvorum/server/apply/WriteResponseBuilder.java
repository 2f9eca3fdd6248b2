package io.kvorum.server.apply;

import com.google.protobuf.Message;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.ResponseOp;

/**
 * Builds the response to one write, if it is needed. Only the member whose client is waiting builds
 * it, and that member drops it when it exceeds the memory budget. The write is applied in either
 * case.
 */
final class WriteResponseBuilder {
  private final boolean clientWaits;
  private final ResponseBudget.Reservation memory;
  private boolean dropped;

  WriteResponseBuilder(boolean clientWaits, ResponseBudget.Reservation memory) {
    this.clientWaits = clientWaits;
    this.memory = memory;
  }

  boolean wanted() {
    return clientWaits && !dropped;
  }

  /** Reserves memory for these records, and returns whether to copy them into the response. */
  boolean takes(Iterable<Record> records) {
    try {
      if (wanted()) {
        Pairs.reserve(records, false, memory);
      }
    } catch (ResponseTooLargeException tooLarge) {
      dropped = true;
    }
    return wanted();
  }

  /** The response to a range inside the transaction, or null when it is not wanted. */
  ResponseOp range(KeyReader reader, RangeRequest request) {
    try {
      return wanted() ? TxnPath.range(reader, request, memory) : null;
    } catch (ResponseTooLargeException tooLarge) {
      dropped = true;
      return null;
    }
  }

  /**
   * Releases the reservation and returns the result. The response is used only if it is {@link
   * #wanted}.
   */
  Result result(Message response, long revision) {
    long heapBytes = memory.bytes();
    memory.close();
    if (dropped) {
      return new Result.ResponseDropped(revision);
    }
    return clientWaits ? new Result.Answer(response, heapBytes) : Result.UNHEARD;
  }
}
