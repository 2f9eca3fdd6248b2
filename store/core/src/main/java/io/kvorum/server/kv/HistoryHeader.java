package io.kvorum.server.kv;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.kvorum.client.HistoryId;
import java.util.function.Supplier;

/**
 * Adds the {@link HistoryId} to the response metadata of calls that ask for it. All other responses
 * stay exactly as etcd sends them.
 */
public final class HistoryHeader implements ServerInterceptor {
  private final Supplier<String> id;

  /** Takes the supplier of the formatted id, which is empty while the id is unknown. */
  public HistoryHeader(Supplier<String> id) {
    this.id = id;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata request, ServerCallHandler<Q, R> next) {
    if (!request.containsKey(HistoryId.HEADER)) {
      return next.startCall(call, request);
    }
    // An agent's id can change during a call. Old data must never carry the new id.
    String atStart = id.get();
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata response) {
            String known = atStart.isEmpty() ? id.get() : atStart;
            // A response that an agent forwards already has the id of its member.
            if (!known.isEmpty() && !response.containsKey(HistoryId.HEADER)) {
              response.put(HistoryId.HEADER, known);
            }
            super.sendHeaders(response);
          }
        },
        request);
  }
}
