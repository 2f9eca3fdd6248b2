package io.kvorum.server.load;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.front.ClientConnection;
import io.kvorum.server.watch.WatchClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts every call of the client ports, and lets it wait for its turn. It runs before the other
 * interceptors, so that it also sees their refusals and the time that they take.
 */
public final class LoadInterceptor implements ServerInterceptor {
  final LoadTable table;
  final SlowRequests slow;
  final Admission admission;

  private final Access access;

  /** Bounded, because unknown methods never reach an interceptor. */
  private final Map<String, MeteredMethod> methods = new ConcurrentHashMap<>();

  public LoadInterceptor(Access access, LoadTable table, SlowRequests slow, Admission admission) {
    this.access = access;
    this.table = table;
    this.slow = slow;
    this.admission = admission;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MeteredMethod method = methods.get(call.getMethodDescriptor().getFullMethodName());
    if (method == null) {
      method = MeteredMethod.of(call.getMethodDescriptor());
      methods.put(method.fullName(), method);
    }
    MeteredCall<Q, R> metered =
        new MeteredCall<>(
            this,
            call,
            method,
            origin(call, headers),
            access.enabled() ? AccessInterceptor.token(headers) : null);
    if (method.queues() && admission.isEnabled()) {
      QueuedCall<Q, R> queued = new QueuedCall<>(metered, admission);
      return metered.listener(queued.listener(next.startCall(queued, headers)));
    }
    if (method.isWatch()) {
      Context context =
          Context.current().withValue(WatchClient.CURRENT, new MeteredWatch(this, metered));
      return metered.listener(Contexts.interceptCall(context, metered, headers, next));
    }
    return metered.listener(next.startCall(metered, headers));
  }

  /** Returns the caller as far as the connection tells. */
  private static Caller origin(ServerCall<?, ?> call, Metadata headers) {
    ClientConnection connection = call.getAttributes().get(ClientConnection.KEY);
    Caller caller = connection == null ? null : (Caller) connection.attachment();
    if (caller == null) {
      caller = Caller.of(CallOrigin.of(call, headers));
      if (connection != null) {
        connection.attach(caller);
      }
    }
    return caller;
  }

  /** Returns the user of a valid token, and otherwise the origin. The token may be null. */
  Caller caller(Caller origin, String token) {
    String user = access.userOf(token);
    return user.isEmpty() ? origin : origin.as(user);
  }
}
