package io.kvorum.server.load;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.front.ClientConnection;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.watch.WatchClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongUnaryOperator;

/**
 * Counts every call of the client ports, and lets it wait for its turn. It runs before the other
 * interceptors, so that it also sees their refusals and the time that they take.
 */
public final class LoadInterceptor implements ServerInterceptor {
  final LoadTable table;
  final SlowRequests slow;
  final Admission admission;
  final Ledger ledger;
  final RowKeyCache rows = new RowKeyCache();

  private final Access access;
  private final LongUnaryOperator keysOfLease;

  /** Bounded, because unknown methods never reach an interceptor. */
  private final Map<String, MeteredMethod> methods = new ConcurrentHashMap<>();

  public LoadInterceptor(
      Access access,
      Ledger ledger,
      LoadTable table,
      SlowRequests slow,
      Admission admission,
      LongUnaryOperator keysOfLease) {
    this.keysOfLease = keysOfLease;
    this.ledger = ledger;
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
    ClientConnection connection = call.getAttributes().get(ClientConnection.KEY);
    ConnectionState state = connection == null ? null : (ConnectionState) connection.attachment();
    if (state == null) {
      state =
          new ConnectionState(
              Caller.of(ledger, CallOrigin.of(call, headers), call.getAttributes()));
      if (connection != null) {
        connection.attach(state);
      }
    }
    String token =
        access.enabled() && method.role() != MeteredMethod.Role.LOGIN
            ? AccessInterceptor.token(headers)
            : null;
    String user = userOf(token);
    Caller caller = state.latestCaller.as(ledger, user);
    state.latestCaller = caller;
    String unknownToken =
        user.isEmpty() && token != null && access.mayBecomeValid(token) ? token : null;
    MeteredCall<Q, R> metered = new MeteredCall<>(this, call, method, caller, unknownToken);
    Status room =
        connection == null || (token != null && user.isEmpty())
            ? Status.OK
            : identify(connection, caller, method);
    // Another client may become active while a stream is open.
    if (method.unary() ? admission.mustYield(caller.client()) : admission.hasFairShares()) {
      PacedCall<Q, R> paced = new PacedCall<>(metered, admission, keysOfLease, connection, state);
      return metered.listener(paced.listener(admit(room, metered, paced, headers, next)));
    }
    return metered.listener(admit(room, metered, metered, headers, next));
  }

  private <Q, R> ServerCall.Listener<Q> admit(
      Status room,
      MeteredCall<Q, R> metered,
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next) {
    if (!room.isOk()) {
      call.close(room, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (metered.method().queues() && admission.isEnabled()) {
      QueuedCall<Q, R> queued = new QueuedCall<>(call, metered, admission);
      return queued.listener(start(metered, queued, headers, next));
    }
    return start(metered, call, headers, next);
  }

  /** Counts a connection for its client, as soon as a call shows who that is. */
  private Status identify(ClientConnection connection, Caller caller, MeteredMethod method) {
    if (method.role() == MeteredMethod.Role.LOGIN) {
      connection.loginBegins();
      return Status.OK;
    }
    boolean unknown = access.enabled() && caller.client().user().isEmpty();
    return unknown || method.role() == MeteredMethod.Role.HEALTH
        ? Status.OK
        : connection.identify(caller.account());
  }

  /** Only some methods get a context, because each one slows its call. */
  private <Q, R> ServerCall.Listener<Q> start(
      MeteredCall<Q, R> metered,
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next) {
    return switch (metered.method().role()) {
      case WATCH ->
          Contexts.interceptCall(
              Context.current().withValue(WatchClient.CURRENT, new MeteredWatch(this, metered)),
              call,
              headers,
              next);
      case GRANT, KEEP_ALIVE, LOGIN ->
          Contexts.interceptCall(
              Context.current().withValue(Account.CURRENT, () -> metered.caller().account()),
              call,
              headers,
              next);
      case HEALTH, OTHER -> next.startCall(call, headers);
    };
  }

  /** Returns the user of a valid token, and otherwise the empty name. The token may be null. */
  String userOf(String token) {
    return access.userOf(token);
  }
}
