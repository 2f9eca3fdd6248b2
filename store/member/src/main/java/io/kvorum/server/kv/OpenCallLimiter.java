package io.kvorum.server.kv;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the calls that are open at one time on all connections. Each takes heap for as long as its
 * client likes: a watch or keep-alive stream, a wait for a lock, a request that is never finished.
 * Streams may take only three quarters of the places, so that they cannot lock out other requests.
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

  /** gRPC calls exactly one of the two methods. */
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
