package io.kvorum.server.audit;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;

/**
 * Turns calls into events. It runs before all interceptors that can refuse a call.
 *
 * <ol>
 *   <li>The user is looked up before the request runs, because the request may end its token.
 *   <li>A caller who is denied before its request has arrived is told when the request is there, so
 *       that the event can say what was asked for.
 *   <li>The event is queued before the client gets the status.
 *   <li>A call that is cancelled after its request has arrived is recorded as unknown. If the
 *       service still finishes it, a second event with the same call number has the outcome.
 * </ol>
 */
final class AuditInterceptor implements ServerInterceptor, MetricSource {
  private static final Context.Key<AuditedCall<?, ?>> WATCH_STREAM = Context.key("audited-watch");
  private static final String WATCH = WatchGrpc.SERVICE_NAME + "/Watch";

  private static final Status NOT_WRITABLE =
      Status.UNAVAILABLE.withDescription(
          "kvorum: this member refuses changes because it cannot write its audit log; use another"
              + " endpoint, and check the member's log");

  private static final Status ABANDONED =
      Status.CANCELLED.withDescription(
          "the call ended without a response: it was cancelled, its deadline passed, or its"
              + " connection was closed");

  private final AuditLog log;
  private final RevokedKeys revoked;
  private final boolean refusesChanges;
  private final BiFunction<ServerCall<?, ?>, Metadata, String> users;
  private final AtomicLong calls = new AtomicLong();
  private final LongAdder refusedChanges = new LongAdder();

  /**
   * @param users returns the user of a call, or an empty name
   */
  AuditInterceptor(
      AuditLog log,
      RevokedKeys revoked,
      boolean refusesChanges,
      BiFunction<ServerCall<?, ?>, Metadata, String> users) {
    this.log = log;
    this.revoked = revoked;
    this.refusesChanges = refusesChanges;
    this.users = users;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    AuditedCall<Q, R> audited =
        new AuditedCall<>(call, headers, MethodKind.of(method).orElse(MethodKind.CHANGE));
    ServerCall.Listener<Q> service =
        method.equals(WATCH)
            ? Contexts.interceptCall(
                Context.current().withValue(WATCH_STREAM, audited), audited, headers, next)
            : next.startCall(audited, headers);
    if (audited.started()) {
      call.request(1);
    }
    return new Requests<>(audited, service);
  }

  /** Records a watch that was denied on the current stream, which goes on. */
  static void watchDenied(WatchCreateRequest request, Status status) {
    AuditedCall<?, ?> stream = WATCH_STREAM.get();
    if (stream != null) {
      stream.add(request, Outcome.REFUSED, status);
    }
  }

  @Override
  public void collect(MetricsText out) {
    out.counter(
        "kvorum_audit_refused_requests_total",
        "Changes that were refused because the audit log could not be written.",
        refusedChanges.sum());
  }

  /** The transport and the service use it on different threads, so its monitor guards the state. */
  private final class AuditedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final Metadata headers;
    private MethodKind kind;
    private String user = "";
    private long number;
    private boolean starting = true;
    private boolean reachedService;
    private boolean recordedUnknown;
    private boolean finished;

    // Each of these is null until it is known.
    private CallOrigin origin;
    private Object request;
    private Object response;
    private Status denial;

    AuditedCall(ServerCall<Q, R> call, Metadata headers, MethodKind kind) {
      super(call);
      this.headers = headers;
      this.kind = kind;
      if (kind != MethodKind.READ) {
        identify();
      }
    }

    /** A token that this member does not know yet has no user, so the lookup is repeated. */
    private void identify() {
      if (origin == null) {
        origin = CallOrigin.of(delegate(), headers);
      }
      if (user.isEmpty()) {
        user = users.apply(delegate(), headers);
      }
    }

    /** Returns whether a denial waits for the request. */
    synchronized boolean started() {
      starting = false;
      return denial != null;
    }

    synchronized void received(Object message) {
      if (!finished && getMethodDescriptor().getType().clientSendsOneMessage()) {
        request = message;
        kind = kind.withRequest(message);
      }
    }

    /** Returns the status that ends the call instead of its service, or null if there is none. */
    synchronized Status admit() {
      if (finished) {
        return null;
      }
      if (denial != null) {
        return denial;
      }
      if (kind != MethodKind.READ) {
        identify();
      }
      // A lock that was admitted must be able to remove its key again.
      if (refusesChanges
          && kind == MethodKind.CHANGE
          && origin.partOf().isEmpty()
          && log.isFailing()) {
        // Recording these refusals would push real changes out of the queue.
        finished = true;
        refusedChanges.increment();
        return NOT_WRITABLE;
      }
      reachedService = true;
      return null;
    }

    @Override
    public void sendMessage(R message) {
      if (getMethodDescriptor().getType().serverSendsOneMessage()) {
        synchronized (this) {
          response = kind == MethodKind.READ ? null : message;
        }
      }
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      synchronized (this) {
        if (starting && kind != MethodKind.READ && Outcome.isDenial(status)) {
          denial = status;
          return;
        }
        finish(status);
      }
      super.close(status, trailers);
    }

    private void finish(Status status) {
      if (!finished && (kind != MethodKind.READ || Outcome.isDenial(status))) {
        Outcome outcome = reachedService ? Outcome.of(status) : Outcome.REFUSED;
        if (outcome != Outcome.UNKNOWN || !recordedUnknown) {
          add(request, outcome, status);
        }
      }
      finished = true;
      request = null;
      response = null;
    }

    /** The transport has ended the call, perhaps without a status from the service. */
    synchronized void ended() {
      if (denial != null) {
        finish(denial);
      } else if (!finished && reachedService && kind != MethodKind.READ) {
        recordedUnknown = true;
        add(request, Outcome.UNKNOWN, ABANDONED);
      }
    }

    synchronized void add(Object asked, Outcome outcome, Status status) {
      identify();
      if (number == 0) {
        number = calls.incrementAndGet();
      }
      Object result = outcome == Outcome.OK ? response : null;
      Fields event =
          new Fields()
              .number("call", number)
              .text("method", getMethodDescriptor().getFullMethodName())
              .text("part_of", origin.partOf())
              .text(
                  "user",
                  asked instanceof AuthenticateRequest login ? loggedIn(login, outcome) : user)
              .text("certificate", origin.certificate())
              .text("address", origin.address())
              .text("via", origin.protocol());
      outcome.addTo(event, status);
      List<Fields> operations = KeyOperations.of(asked, result, revoked, event);
      event.object("details", RequestDetails.of(asked, result));
      if (outcome == Outcome.REFUSED) {
        log.addRefusal(event, operations);
      } else {
        log.add(event, operations);
      }
    }

    private static String loggedIn(AuthenticateRequest login, Outcome outcome) {
      return outcome == Outcome.OK ? login.getName() : "";
    }
  }

  private static final class Requests<Q> extends SimpleForwardingServerCallListener<Q> {
    private final AuditedCall<Q, ?> call;

    Requests(AuditedCall<Q, ?> call, ServerCall.Listener<Q> service) {
      super(service);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      call.received(message);
      super.onMessage(message);
    }

    @Override
    public void onHalfClose() {
      Status refusal = call.admit();
      if (refusal == null) {
        super.onHalfClose();
      } else {
        call.close(refusal, new Metadata());
      }
    }

    @Override
    public void onCancel() {
      call.ended();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      call.ended();
      super.onComplete();
    }
  }
}
