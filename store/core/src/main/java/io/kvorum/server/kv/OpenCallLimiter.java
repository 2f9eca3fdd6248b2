package io.kvorum.server.kv;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the number of open calls across all connections. A call holds heap for as long as its
 * client keeps it open: a watch or keepalive stream, a wait for a lock, or an unfinished request.
 * Streams may use only three quarters of the limit, so that they cannot lock out unary requests.
 */
public final class OpenCallLimiter implements ServerInterceptor {
  private final long limit;
  private final AtomicLong open = new AtomicLong();

  public OpenCallLimiter(long limit) {
    this.limit = limit;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    boolean unary = call.getMethodDescriptor().getType().serverSendsOneMessage();
    if (open.incrementAndGet() > (unary ? limit : limit / 4 * 3)) {
      open.decrementAndGet();
      call.close(
          Status.RESOURCE_EXHAUSTED.withDescription(
              "kvorum: too many open calls for this server's memory; close some streams, use"
                  + " another endpoint, or raise the heap size"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    boolean started = false;
    try {
      ServerCall.Listener<Q> listener = new Counted<>(next.startCall(call, headers));
      started = true;
      return listener;
    } finally {
      if (!started) {
        open.decrementAndGet();
      }
    }
  }

  /** Decrements the count when the call closes. gRPC calls exactly one of the two methods. */
  private final class Counted<Q> extends SimpleForwardingServerCallListener<Q> {
    Counted(ServerCall.Listener<Q> listener) {
      super(listener);
    }

    @Override
    public void onCancel() {
      open.decrementAndGet();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      open.decrementAndGet();
      super.onComplete();
    }
  }
}
