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
import io.kvorum.client.Headers;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * Turns calls into events. It runs before all interceptors that can refuse a call.
 *
 * <ol>
 *   <li>The user is looked up before the request runs, because the request may end its token.
 *   <li>A caller who is denied before its request has arrived is told when the request is there, so
 *       that the event can say what was asked for.
 *   <li>The event is queued before the client gets the status. In the mode {@code refuse}, the
 *       response to a change waits until the event is written, and becomes an error if that takes
 *       too long.
 *   <li>A call that is cancelled after its request has arrived is recorded as unknown. If the
 *       service still finishes it, a second event with the same call number has the outcome.
 * </ol>
 */
final class AuditInterceptor implements ServerInterceptor {
  private static final Context.Key<AuditedCall<?, ?>> WATCH_STREAM = Context.key("audited-watch");
  private static final String WATCH = WatchGrpc.SERVICE_NAME + "/Watch";

  private static final Status NOT_WRITTEN =
      Status.UNAVAILABLE.withDescription(
          "kvorum: the change was applied, but this member cannot write its audit log; do not"
              + " repeat the change, use another endpoint, and check the member's log");

  private static final Status ABANDONED =
      Status.CANCELLED.withDescription(
          "the call ended without a response: it was cancelled, its deadline passed, or its"
              + " connection was closed");

  private final AuditLog log;
  private final RevokedKeys revoked;
  private final Ledger ledger;
  private final BiFunction<ServerCall<?, ?>, Metadata, String> users;
  private final AtomicLong calls = new AtomicLong();

  /**
   * @param users returns the user of a call, or an empty name
   */
  AuditInterceptor(
      AuditLog log,
      RevokedKeys revoked,
      Ledger ledger,
      BiFunction<ServerCall<?, ?>, Metadata, String> users) {
    this.log = log;
    this.revoked = revoked;
    this.ledger = ledger;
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
    private Account connectionAccount;
    private Object request;
    private R response;
    private Status denial;

    /** Tells whether the event was written. It is null unless the response waits for that. */
    private CompletableFuture<Boolean> written;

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
      if (kind == MethodKind.CHANGE && origin.partOf().isEmpty()) {
        Status admission = log.admit(account());
        if (!admission.isOk()) {
          return admission;
        }
      }
      reachedService = true;
      return null;
    }

    private Account account() {
      if (!user.isEmpty()) {
        return ledger.account(Client.ofUser(user));
      }
      if (connectionAccount == null) {
        String name = AccessInterceptor.commonName(origin.certificate());
        connectionAccount =
            ledger.account(name == null ? Client.at(origin.address()) : Client.ofUser(name));
      }
      return connectionAccount;
    }

    private boolean holdsResponse() {
      return kind == MethodKind.CHANGE && log.isStrict();
    }

    @Override
    public void sendMessage(R message) {
      if (getMethodDescriptor().getType().serverSendsOneMessage()) {
        synchronized (this) {
          response = kind == MethodKind.READ ? null : message;
          if (holdsResponse()) {
            return;
          }
        }
      }
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      R held;
      CompletableFuture<Boolean> awaited;
      synchronized (this) {
        if (written != null) {
          return;
        }
        if (starting && kind != MethodKind.READ && Outcome.isDenial(status)) {
          denial = status;
          return;
        }
        held = response;
        finish(status);
        awaited = written;
      }
      if (awaited == null) {
        super.close(status, trailers);
        return;
      }
      var _ =
          awaited
              .completeOnTimeout(false, AuditLog.HUNG_NANOS, TimeUnit.NANOSECONDS)
              .thenAccept(isWritten -> respond(held, isWritten ? status : NOT_WRITTEN, trailers));
    }

    private void respond(R held, Status status, Metadata trailers) {
      if (status.isOk() && held != null) {
        super.sendMessage(held);
      }
      super.close(status, trailers);
    }

    private void finish(Status status) {
      if (!finished && (kind != MethodKind.READ || Outcome.isDenial(status))) {
        Outcome outcome = reachedService ? Outcome.of(status) : Outcome.REFUSED;
        if (outcome != Outcome.UNKNOWN || !recordedUnknown || Outcome.isGivenUp(status)) {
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
      byte[] person = headers.get(Headers.ON_BEHALF_OF);
      Fields event =
          new Fields()
              .number("call", number)
              .text("method", getMethodDescriptor().getFullMethodName())
              .text("part_of", origin.partOf())
              .text(
                  "user",
                  asked instanceof AuthenticateRequest login ? loggedIn(login, outcome) : user)
              .text(
                  "on_behalf_of", person == null ? "" : new String(person, StandardCharsets.UTF_8))
              .text("certificate", origin.certificate())
              .text("address", origin.address())
              .text("via", origin.protocol());
      outcome.addTo(event, status);
      // Anyone can cancel a call. If its change is applied all the same, a second event follows.
      boolean accepted =
          outcome == Outcome.OK || (outcome == Outcome.UNKNOWN && Outcome.isGivenUp(status));
      List<Fields> operations =
          accepted
              ? KeyOperations.of(asked, result, revoked, event)
              : KeyOperations.brief(asked, revoked, event);
      event.object("details", RequestDetails.of(asked, result));
      if (!accepted) {
        log.addRefusal(account().client(), event, operations);
      } else if (kind == MethodKind.CHANGE) {
        CompletableFuture<Boolean> queued = log.addAdmitted(account(), event, operations);
        written = outcome == Outcome.OK && holdsResponse() ? queued : null;
      } else {
        log.add(account(), event, operations);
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
