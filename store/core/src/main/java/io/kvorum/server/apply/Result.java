package io.kvorum.server.apply;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.kvorum.client.EtcdError;

/** What became of one request. */
sealed interface Result {
  /** It was applied on a member where nobody waits for the answer. */
  Result UNHEARD = new Answer(null);

  /**
   * @param message the response, its header carrying the revision alone; null when nobody waits
   * @param heapBytes what its key-value pairs take
   */
  record Answer(Message message, long heapBytes) implements Result {
    Answer(Message message) {
      this(message, 0);
    }
  }

  /** It was applied, but its response did not fit into this member's memory. */
  record ResponseDropped(long revision) implements Result {}

  /** It had no effect. */
  record Refusal(EtcdError reason) implements Result {}

  /** It had no effect, for a reason that etcd has no error for. */
  record Rejection(Status reason) implements Result {}
}
