package io.kvorum.server.agent;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;

/**
 * Limits the responses to the agent's own reads of the services. Those pass through an in-process
 * port, which ignores the limit of a call. Unlike a forwarded response, they are also decoded.
 */
final class OwnResponseLimit implements ClientInterceptor {
  private static final int HEAP_SHARE = 32;

  /** A pair of etcd's default maximum size must fit, and so must a fragment of a watch. */
  private static final int BYTES_MIN = 4 << 20;

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    int bytes =
        Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_SHARE, BYTES_MIN, Integer.MAX_VALUE);
    return next.newCall(method, options.withMaxInboundMessageSize(bytes));
  }
}
