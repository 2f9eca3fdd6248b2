package io.kvorum.server.load;

import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.apply.Selection;
import io.kvorum.server.front.ClientConnection;
import io.kvorum.server.kv.TxnKind;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Holds a call back until {@link Admission} lets it start. A service begins its work at the
 * half-close, so that is the event that waits. A streamed range queues again for each piece: the
 * call is not ready in between.
 */
final class QueuedCall<Q, R> extends SimpleForwardingServerCall<Q, R> implements Ticket.Waiter {
  private static final System.Logger LOG = System.getLogger(QueuedCall.class.getName());

  /** A range with at most this limit costs about as much as single keys do. */
  private static final long POINT_LIMIT = 16;

  /** What it costs to visit a key that is not sent, in bytes of a response. */
  private static final long VISITED_KEY_BYTES = 128;

  /** What an operation of a transaction takes of its client's window, at least. */
  private static final long OPERATION_BYTES = 1_024;

  // A client that repeats a refused large request at once would keep the event loop reading.
  private static final long PAUSE_NANOS_PER_BYTE = 20;
  private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

  private final MeteredCall<Q, R> call;
  private final Admission admission;
  private final Context context = Context.current();

  /** Null for a call from inside this process. */
  private final ClientConnection connection;

  /** The ticket that waits or runs. */
  private final AtomicReference<Ticket> current = new AtomicReference<>();

  private final AtomicBoolean wantsPiece = new AtomicBoolean();
  private ServerCall.Listener<Q> service;
  private Ticket.Kind kind = Ticket.Kind.POINT;
  private boolean visitsKeys;

  /** Whether the service leaves the event loop by itself, as it does for a linearizable read. */
  private boolean leavesLoop;

  private int operations;

  /** One thread at a time adds to it, but a cancellation reads it on the event loop. */
  private volatile long costBytes;

  private volatile boolean hasTurn;
  private volatile boolean ended;
  private volatile boolean served;

  QueuedCall(ServerCall<Q, R> delegate, MeteredCall<Q, R> call, Admission admission) {
    super(delegate);
    this.call = call;
    this.admission = admission;
    this.connection = call.getAttributes().get(ClientConnection.KEY);
  }

  ServerCall.Listener<Q> listener(ServerCall.Listener<Q> inner) {
    service = inner;
    return new SimpleForwardingServerCallListener<>(inner) {
      @Override
      public void onMessage(Q request) {
        classify(request);
        super.onMessage(request);
      }

      @Override
      public void onHalfClose() {
        if (ended) {
          super.onHalfClose();
        } else {
          submit(
              kind,
              Math.max(
                  call.requestBytes(),
                  Math.min(operations * OPERATION_BYTES, FairQueue.LARGE_BYTES / 2)));
        }
      }

      @Override
      public void onReady() {
        // A stream that has lost its turn gets this event with its next one.
        if (!submitPiece() && (hasTurn || current.get() == null)) {
          super.onReady();
        }
      }

      @Override
      public void onCancel() {
        ended = true;
        Ticket ticket = current.get();
        if (ticket != null && ticket.kind == Ticket.Kind.PIECE) {
          finish();
        } else if (ticket != null) {
          admission.cancel(ticket);
        }
        super.onCancel();
      }
    };
  }

  private void classify(Q request) {
    if (request instanceof RangeRequest range) {
      leavesLoop = !range.getSerializable();
    }
    visitsKeys = visitsKeys(request);
    if (visitsKeys || listsKeys(request)) {
      kind = Ticket.Kind.RANGE;
    } else if (request instanceof RangeRequest) {
      kind = Ticket.Kind.GET;
    }
    costBytes = call.requestBytes();
    if (request instanceof TxnRequest txn) {
      operations = TxnKind.operations(txn);
      costBytes = call.requestBytes() + (visitsKeys ? operations * VISITED_KEY_BYTES : 0);
    }
  }

  /** Whether the work grows with the keys of a range, even if the response is small. */
  private static boolean visitsKeys(Object request) {
    return switch (request) {
      case RangeRequest range -> isRange(range) && Selection.visitsAllKeys(range);
      case TxnRequest txn -> TxnKind.visitsManyKeys(txn);
      case DeleteRangeRequest delete -> !delete.getRangeEnd().isEmpty();
      default -> false;
    };
  }

  private static boolean listsKeys(Object request) {
    return switch (request) {
      case RangeRequest range ->
          isRange(range) && (range.getLimit() <= 0 || range.getLimit() > POINT_LIMIT);
      case LeaseTimeToLiveRequest lease -> lease.getKeys();
      default -> request instanceof LeaseLeasesRequest;
    };
  }

  private static boolean isRange(RangeRequest range) {
    return !range.getRangeEnd().isEmpty() && !range.getCountOnly();
  }

  private void submit(Ticket.Kind what, long bytes) {
    Ticket ticket = new Ticket(call.row().client(), call.row().prefix(), what, bytes, this);
    current.set(ticket);
    if (!admission.submit(ticket)) {
      return;
    }
    if ((ticket.large && !leavesLoop) || what == Ticket.Kind.PIECE) {
      start(ticket);
    } else {
      hasTurn = true;
      service.onHalfClose();
    }
  }

  private boolean submitPiece() {
    if (ended || !super.isReady() || !wantsPiece.compareAndSet(true, false)) {
      return false;
    }
    submit(Ticket.Kind.PIECE, 0);
    return true;
  }

  @Override
  public void start(Ticket ticket) {
    if (ticket.waited) {
      call.waited(System.nanoTime() - ticket.arrivedAt);
    }
    execute(ticket.large ? admission.readers : ownThread(), () -> run(ticket));
  }

  private void run(Ticket ticket) {
    if (ended) {
      finish();
      return;
    }
    hasTurn = true;
    try {
      if (ticket.kind == Ticket.Kind.PIECE) {
        service.onReady();
      } else {
        service.onHalfClose();
      }
    } catch (RuntimeException broken) {
      LOG.log(System.Logger.Level.ERROR, "request failed after it had waited its turn", broken);
      end(Status.UNKNOWN.withCause(broken));
    }
  }

  @Override
  public void refuse(Ticket ticket) {
    call.refused();
    if (ticket.waited) {
      call.waited(System.nanoTime() - ticket.arrivedAt);
    }
    execute(
        ownThread(),
        () -> {
          end(EtcdError.TOO_MANY_REQUESTS.status());
          if (connection != null && ticket.bytes >= FairQueue.LARGE_BYTES) {
            connection.pause(Math.min(PAUSE_NANOS_MAX, ticket.bytes * PAUSE_NANOS_PER_BYTE));
          }
        });
  }

  private Executor ownThread() {
    return connection == null ? admission.programs : connection.eventLoop();
  }

  private void execute(Executor executor, Runnable task) {
    try {
      executor.execute(context.wrap(task));
    } catch (RejectedExecutionException stopping) {
      end(EtcdError.SERVER_STOPPED.status());
    }
  }

  private void end(Status status) {
    if (!ended) {
      try {
        close(status, new Metadata());
      } catch (RejectedExecutionException stopped) {
        // The port has closed, and the call with it.
      }
    }
    finish();
  }

  private void finish() {
    Ticket ticket = current.getAndSet(null);
    if (ticket != null) {
      admission.finish(ticket, costBytes, served);
    }
  }

  @Override
  public boolean isReady() {
    return hasTurn && super.isReady();
  }

  @Override
  public void sendMessage(R response) {
    long visitedBytes = visitsKeys ? RequestSummary.count(response) * VISITED_KEY_BYTES : 0;
    long before = costBytes;
    costBytes = before + RequestSummary.bytes(response) + visitedBytes;
    super.sendMessage(response);
    // The first pieces of a stream are small, and share one turn.
    if (!call.method().unary() && costBytes >= FairQueue.LARGE_BYTES && admission.hasFairShares()) {
      hasTurn = false;
      finish();
      costBytes = 0;
      wantsPiece.set(true);
      var _ = submitPiece();
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    served = status.isOk();
    ended = true;
    try {
      super.close(status, trailers);
    } finally {
      finish();
    }
  }
}
