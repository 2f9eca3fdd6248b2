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
 * Hears from the cluster's refusals how large a request it takes, so that the next one that is
 * larger is refused here, at its length.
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
      public void start(Listener<R> answers, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(answers) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                hear(status);
                super.onClose(status, trailers);
              }
            },
            headers);
      }
    };
  }

  private void hear(Status status) {
    if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED && status.getDescription() != null) {
      Matcher refusal = REFUSAL.matcher(status.getDescription());
      if (refusal.matches()) {
        inbound.refuseAbove(Integer.parseInt(refusal.group(1)));
      }
    }
  }
}
