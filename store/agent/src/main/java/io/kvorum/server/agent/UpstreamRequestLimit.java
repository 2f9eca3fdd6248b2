package io.kvorum.server.agent;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.server.front.InboundBudget;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Learns the cluster's maximum request size from its errors. The agent then rejects a larger
 * request as soon as it has read the length, without buffering the request.
 */
final class UpstreamRequestLimit implements ClientInterceptor {
  private static final Pattern REFUSAL =
      Pattern.compile("grpc: received message larger than max \\(\\d+ vs\\. (\\d{1,9})\\)");

  private final InboundBudget inbound;

  UpstreamRequestLimit(InboundBudget inbound) {
    this.inbound = inbound;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> responses, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(responses) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                learn(status);
                super.onClose(status, trailers);
              }
            },
            headers);
      }
    };
  }

  private void learn(Status status) {
    if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED && status.getDescription() != null) {
      Matcher refusal = REFUSAL.matcher(status.getDescription());
      if (refusal.matches()) {
        inbound.refuseAbove(Integer.parseInt(refusal.group(1)));
      }
    }
  }
}
