package io.kvorum.server.kv;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;

/**
 * Limits the number of open calls across all connections. A call holds heap for as long as its
 * client keeps it open: a watch or keepalive stream, a wait for a lock, or an unfinished request.
 * Streams may use only three quarters of the limit, so that they cannot lock out unary requests.
 * Keep-alives and health checks that find no room have a reserve of another eighth.
 */
public final class OpenCallLimiter {
  private static final Status FULL =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "kvorum: too many open calls for this server's memory; close some streams, use"
              + " another endpoint, or raise the heap size");

  private final Ledger ledger;
  private final Pool calls;
  private final Pool streams;
  private final Pool reserve;

  public OpenCallLimiter(Ledger ledger, long limit) {
    this.ledger = ledger;
    this.calls = ledger.pool(Resource.CALLS, limit);
    this.streams = ledger.pool(Resource.STREAMS, limit / 4 * 3);
    this.reserve = ledger.pool(Resource.RESERVED_CALLS, limit / 8);
  }

  /** Returns the interceptor that counts every call. */
  public ServerInterceptor calls() {
    return new Limit(calls, true);
  }

  /** Returns the interceptor that counts streams. */
  public ServerInterceptor streams() {
    return new Limit(streams, false);
  }

  private final class Limit implements ServerInterceptor {
    private final Pool pool;
    private final boolean countsUnary;

    Limit(Pool pool, boolean countsUnary) {
      this.pool = pool;
      this.countsUnary = countsUnary;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      MethodDescriptor<Q, R> method = call.getMethodDescriptor();
      if (!countsUnary && method.getType().serverSendsOneMessage()) {
        return next.startCall(call, headers);
      }
      Account account = ledger.accountOf(call);
      if (pool.tryTake(account, 1)) {
        return start(pool, account, call, headers, next);
      }
      if (mayUseReserve(method) && reserve.tryTake(account, 1)) {
        return start(reserve, account, call, headers, next);
      }
      call.close(pool.refusal(account, FULL), new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  private static boolean mayUseReserve(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().equals("etcdserverpb.Lease/LeaseKeepAlive")
        || "grpc.health.v1.Health".equals(method.getServiceName());
  }

  private static <Q, R> ServerCall.Listener<Q> start(
      Pool pool,
      Account account,
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next) {
    boolean started = false;
    try {
      ServerCall.Listener<Q> listener = new Counted<>(next.startCall(call, headers), pool, account);
      started = true;
      return listener;
    } finally {
      if (!started) {
        pool.release(account, 1);
      }
    }
  }

  /** Decrements the count when the call closes. gRPC calls exactly one of the two methods. */
  private static final class Counted<Q> extends SimpleForwardingServerCallListener<Q> {
    private final Pool pool;
    private final Account account;

    Counted(ServerCall.Listener<Q> listener, Pool pool, Account account) {
      super(listener);
      this.pool = pool;
      this.account = account;
    }

    @Override
    public void onCancel() {
      pool.release(account, 1);
      super.onCancel();
    }

    @Override
    public void onComplete() {
      pool.release(account, 1);
      super.onComplete();
    }
  }
}
