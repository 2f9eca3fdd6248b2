package io.kvorum.server.load;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.front.ClientConnection;
import io.kvorum.server.load.MeteredMethod.Role;
import io.kvorum.server.share.Client;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * Slows a client that repeats an {@link Expense} in a loop while other clients are active. The call
 * reads its request late, or ends late, so the other calls of its connection go on. A client that
 * cancels waits for neither, so its whole connection pauses.
 */
final class PacedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  /** Client libraries use one stream, or a short one for each renewal. Neither may be slowed. */
  static final int UNPACED_KEEP_ALIVE_STREAMS = 256;

  /** A connection with fewer does not pause for those of its client's other connections. */
  static final int CANCELLATIONS_PER_PAUSE = 32;

  /** Bounds the memory for the names that logins claim. */
  private static final int NAME_CHARS_MAX = 256;

  /** A later cancellation is a timeout, which may be the member's fault. */
  private static final long EARLY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** By default, kube-apiserver attaches up to this many keys to one lease. */
  static final int UNPACED_LEASE_KEYS = 1_000;

  private final MeteredCall<Q, R> call;
  private final Admission admission;
  private final LongUnaryOperator keysOfLease;
  private final ConnectionState state;

  /** Null for a call from inside this process. */
  private final ClientConnection connection;

  private boolean requested;
  private Client claimed;
  private int leasedKeys;
  private volatile boolean closing;

  PacedCall(
      MeteredCall<Q, R> call,
      Admission admission,
      LongUnaryOperator keysOfLease,
      ClientConnection connection,
      ConnectionState state) {
    super(call);
    this.call = call;
    this.admission = admission;
    this.connection = connection;
    this.state = state;
    this.keysOfLease = keysOfLease;
  }

  @Override
  public void request(int messages) {
    boolean first = !requested;
    requested = true;
    long nanos =
        switch (call.method().role()) {
          case GRANT -> delayNanos(Expense.GRANT, 1);
          case WATCH ->
              first
                  ? delayNanos(Expense.WATCH_STREAM, 1)
                  : delayNanos(Expense.WATCH_REQUEST, messages);
          case KEEP_ALIVE ->
              first && state.openKeepAliveStreams >= UNPACED_KEEP_ALIVE_STREAMS
                  ? delayNanos(Expense.KEEP_ALIVE_STREAM, 1)
                  : 0;
          case LOGIN, HEALTH, OTHER -> 0;
        };
    if (nanos > 0) {
      call.waited(nanos);
    }
    admission.runAfter(nanos, connection, () -> super.request(messages));
  }

  private long delayNanos(Expense expense, int count) {
    return admission.delayNanos(call.client(), expense, count * expense.nanos);
  }

  @Override
  public void sendMessage(R response) {
    if (!closing) {
      super.sendMessage(response);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (closing) {
      return;
    }
    closing = true;
    admission.runAfter(closeDelayNanos(status), connection, () -> super.close(status, trailers));
  }

  private long closeDelayNanos(Status status) {
    if (claimed != null) {
      Expense login = status.isOk() ? Expense.LOGIN : Expense.FAILED_LOGIN;
      return admission.delayNanos(claimed, login, login.nanos);
    }
    return switch (status.getCode()) {
      case RESOURCE_EXHAUSTED, PERMISSION_DENIED, UNAUTHENTICATED, INVALID_ARGUMENT ->
          admission.refusalDelayNanos(call.client(), call.requestBytes());
      case OK -> leasedKeys == 0 ? 0 : delayNanos(Expense.LEASED_KEY, leasedKeys);
      default -> 0;
    };
  }

  ServerCall.Listener<Q> listener(ServerCall.Listener<Q> service) {
    int keepAliveStreams = call.method().role() == Role.KEEP_ALIVE ? 1 : 0;
    state.openKeepAliveStreams += keepAliveStreams;
    return new SimpleForwardingServerCallListener<>(service) {
      @Override
      public void onMessage(Q request) {
        if (request instanceof AuthenticateRequest login
            && login.getName().length() <= NAME_CHARS_MAX
            && admission.mustYield(Client.ofUser(login.getName()))) {
          claimed = new Client(login.getName(), call.client().address());
        }
        leasedKeys =
            request instanceof PutRequest put
                ? onLargeLease(put)
                : request instanceof TxnRequest txn ? onLargeLeases(txn) : 0;
        super.onMessage(request);
      }

      @Override
      public void onCancel() {
        state.openKeepAliveStreams -= keepAliveStreams;
        super.onCancel();
        cancelled();
      }

      @Override
      public void onComplete() {
        state.openKeepAliveStreams -= keepAliveStreams;
        super.onComplete();
      }
    };
  }

  private int onLargeLease(PutRequest put) {
    return put.getLease() != 0 && keysOfLease.applyAsLong(put.getLease()) > UNPACED_LEASE_KEYS
        ? 1
        : 0;
  }

  private int onLargeLeases(TxnRequest txn) {
    int puts = 0;
    for (RequestOp op : txn.getSuccessList()) {
      puts +=
          op.hasRequestTxn() ? onLargeLeases(op.getRequestTxn()) : onLargeLease(op.getRequestPut());
    }
    return puts;
  }

  /** Clients end a stream by cancelling it, so only unary calls count. */
  private void cancelled() {
    if (connection != null
        && call.method().unary()
        && call.ageNanos() < EARLY_NANOS
        && ++state.unchargedCancellations == CANCELLATIONS_PER_PAUSE) {
      state.unchargedCancellations = 0;
      long nanos = delayNanos(Expense.CANCELLATION, CANCELLATIONS_PER_PAUSE);
      if (nanos > 0) {
        connection.pause(nanos);
      }
    }
  }
}
