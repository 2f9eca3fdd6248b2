package io.kvorum.server.auth;

import com.google.common.util.concurrent.RateLimiter;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.kvorum.client.EtcdError;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.logging.Log;
import io.kvorum.server.tls.LogThrottle;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Implements {@code --auth-legacy-access}, which admits the calls that etcd before 3.5.28 and 3.6.9
 * served to everybody. While the option is off, it logs who is refused such a call.
 *
 * <p>The interceptor marks these calls. Each check that those releases lacked passes its result to
 * {@link #waive}. No check of a key's permissions does, so keys stay protected.
 */
public final class LegacyAccess implements ServerInterceptor {
  private static final Log LOG = Log.of(LegacyAccess.class);
  private static final Context.Key<Call> CALL = Context.key("legacy-call");
  private static final int LINES_PER_SECOND_MAX = 20;
  private static final String LEASE_SERVICE = "etcdserverpb.Lease";
  private static final Set<String> OTHER_METHODS =
      Set.of(
          "etcdserverpb.Cluster/MemberList",
          "etcdserverpb.KV/Compact",
          "etcdserverpb.Maintenance/Alarm",
          "etcdserverpb.Maintenance/Downgrade",
          "etcdserverpb.Maintenance/MoveLeader",
          "etcdserverpb.Maintenance/Status");

  private final BooleanSupplier enabled;
  private final LogThrottle throttle = new LogThrottle(System::nanoTime);
  private final RateLimiter lines = RateLimiter.create(LINES_PER_SECOND_MAX);

  public LegacyAccess(BooleanSupplier enabled) {
    this.enabled = enabled;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    var method = call.getMethodDescriptor();
    if (!LEASE_SERVICE.equals(method.getServiceName())
        && !OTHER_METHODS.contains(method.getFullMethodName())) {
      return next.startCall(call, headers);
    }
    Context marked = Context.current().withValue(CALL, new Call(call, headers));
    return Contexts.interceptCall(marked, call, headers, next);
  }

  /** Returns null if there is no refusal, or if the option admits the current call despite it. */
  public static EtcdError waive(Caller caller, EtcdError refusal) {
    Call call = CALL.get();
    return refusal == null || (call != null && call.admit(caller, refusal)) ? null : refusal;
  }

  /** Whether the current call was admitted by the option, so that apply must not refuse it. */
  static boolean waived() {
    Call call = CALL.get();
    return call != null && call.waived;
  }

  private final class Call {
    private final ServerCall<?, ?> call;
    private final Metadata headers;
    private volatile boolean waived;

    Call(ServerCall<?, ?> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
    }

    boolean admit(Caller caller, EtcdError refusal) {
      if (enabled.getAsBoolean()) {
        waived = true;
        return true;
      }
      String address = CallOrigin.of(call, headers).address();
      String host = address.replaceFirst(":[0-9]+$", "");
      String method = call.getMethodDescriptor().getFullMethodName();
      if (throttle.record(host + " " + method + " " + caller.name()) >= 0 && lines.tryAcquire()) {
        LOG.warn(
            "refused a call that etcd served to everybody before 3.5.28 and 3.6.9; if you cannot"
                + " upgrade the client or give it the permission, set --auth-legacy-access",
            "remote-addr",
            address,
            "user",
            caller.name(),
            "method",
            method,
            "error",
            refusal.text());
      }
      return false;
    }
  }
}
