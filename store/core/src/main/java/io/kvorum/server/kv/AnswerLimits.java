package io.kvorum.server.kv;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.protocol.etcdserverpb.AuthRoleGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleListRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGetRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserListRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.v3electionpb.LeaderRequest;
import io.kvorum.server.apply.ResponseTooLargeException;
import io.kvorum.server.base.MemoryErrors;
import io.kvorum.server.front.OutboundBudget;
import io.kvorum.server.kernel.DamageStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps calls on the client port within the {@link OutboundBudget}: unary ones, and streamed ranges piece by piece. A call on a connection that has not taken enough
 * waits before it begins; the answer to a read that finds no room is {@code too many requests}. Answers to writes have more room, since those have happened; beyond that the caller is told
 * that the write was applied. Other streams have bounds of their own. A range for a caller in this process is charged for the heap that decoding it takes.
 */
public final class AnswerLimits implements ServerInterceptor {
  /** Not worth counting: what a call costs anyway. */
  private static final long UNCOUNTED_BYTES = 1 << 10;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodType type = call.getMethodDescriptor().getType();
    OutboundBudget.Connection connection = call.getAttributes().get(OutboundBudget.CONNECTION);
    if (type != MethodType.UNARY && !"RangeStream".equals(call.getMethodDescriptor().getBareMethodName())) {
      return next.startCall(call, headers);
    }
    Answer<Q, R> answer = new Answer<>(call, connection);
    return connection == null ? next.startCall(answer, headers) : new Calling<>(answer, next.startCall(answer, headers));
  }

  private static long size(Object message) {
    return switch (message) {
      case RangeReply reply -> reply.size();
      case MessageLite decoded -> decoded.getSerializedSize();
      case byte[] encoded -> encoded.length;
      default -> 0;
    };
  }

  private static final class Answer<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final OutboundBudget.Connection connection;
    // The event loop sets these three before it passes the request on, and they do not change afterwards.
    private boolean read;
    private boolean mayBeLarge;
    private boolean returnsValues;
    private volatile boolean refused;
    private boolean ended;
    private OutboundBudget.Held held;
    /** It is set before the call gets its request. */
    private Runnable onReady;

    /** Incomplete while a range waits for buffers. */
    private volatile CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);

    Answer(ServerCall<Q, R> call, OutboundBudget.Connection connection) {
      super(call);
      this.connection = connection;
    }

    void asked(Object request) {
      switch (request) {
        case RangeRequest range -> {
          read = true;
          mayBeLarge = !range.getRangeEnd().isEmpty() && !range.getCountOnly();
        }
        case TxnRequest txn -> {
          read = TxnKind.of(txn) != TxnKind.WRITE;
          mayBeLarge = !TxnKind.isSmall(txn);
          returnsValues = true;
        }
        case DeleteRangeRequest delete -> {
          mayBeLarge = delete.getPrevKv() && !delete.getRangeEnd().isEmpty();
          returnsValues = delete.getPrevKv();
        }
        case PutRequest put -> returnsValues = put.getPrevKv();
        case LeaseTimeToLiveRequest lease -> {
          read = true;
          mayBeLarge = lease.getKeys();
        }
        case LeaseLeasesRequest leases -> {
          read = true;
          mayBeLarge = true;
        }
        case LeaderRequest _, AuthUserGetRequest _, AuthUserListRequest _, AuthRoleGetRequest _, AuthRoleListRequest _ -> read = true;
        default -> {}
      }
    }

    @Override
    public void sendMessage(R message) {
      if (refused) {
        return;
      }
      // The next piece of a stream is only sent when the one before has been taken.
      replace(null, false);
      if (connection != null && message instanceof RangeReply reply && connection.mustWait(this, reply.size())) {
        reply.retain();
        sent = new CompletableFuture<>();
        Thread.startVirtualThread(Context.current().wrap(() -> sendInTurn(message, reply)));
        return;
      }
      Status refusal = connection == null ? decodingRefusal(message) : bufferRefusal(size(message));
      if (refusal == null) {
        super.sendMessage(message);
      } else {
        closeOnce(refusal, new Metadata());
      }
    }

    private void sendInTurn(R message, RangeReply reply) {
      try (reply) {
        if (take(connection.awaitHold(this, reply.size()))) {
          super.sendMessage(message);
        } else {
          closeOnce(connection.refusal(this), new Metadata());
        }
      } catch (RuntimeException broken) {
        closeOnce(StoreCorruptException.in(broken).isPresent() ? DamageStatus.UNAVAILABLE : Status.INTERNAL.withDescription(broken.getMessage()), new Metadata());
      } finally {
        sent.complete(null);
      }
      onReady.run();
    }

    @Override
    public boolean isReady() {
      return sent.isDone() && !refused && super.isReady();
    }

    private static Status decodingRefusal(Object message) {
      try {
        if (message instanceof RangeReply reply) {
          reply.reserveDecoded();
        }
        return null;
      } catch (ResponseTooLargeException tooLarge) {
        return tooLarge.status();
      }
    }

    private Status bufferRefusal(long size) {
      if (read && size > connection.responseBytesMax()) {
        return MemoryErrors.tooLarge(connection.responseBytesMax());
      }
      if (size <= UNCOUNTED_BYTES || take(connection.tryHold(this, size, !read))) {
        return null;
      }
      return read ? connection.refusal(this) : MemoryErrors.afterWrite(0);
    }

    private boolean take(OutboundBudget.Held next) {
      replace(next, false);
      return next != null;
    }

    /** What is held now is given back; so is what comes when the call has ended. */
    private void replace(OutboundBudget.Held next, boolean end) {
      OutboundBudget.Held before;
      synchronized (this) {
        ended |= end;
        before = ended && next != null ? next : held;
        held = ended ? null : next;
      }
      if (before != null) {
        before.release();
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      var _ = sent.thenRun(() -> closeOnce(status, trailers));
    }

    private void closeOnce(Status status, Metadata trailers) {
      if (!refused) {
        // An agent closes a call once more when the cluster confirms its cancellation.
        refused = true;
        super.close(status, trailers);
      }
    }

    /** Everything has been taken, or nobody will take it. */
    void ended() {
      replace(null, true);
    }
  }

  private static final class Calling<Q, R> extends SimpleForwardingServerCallListener<Q> {
    private static final System.Logger LOG = System.getLogger(AnswerLimits.class.getName());

    private final Answer<Q, R> answer;
    private Runnable waiting;
    private volatile boolean cancelled;

    Calling(Answer<Q, R> answer, ServerCall.Listener<Q> inner) {
      super(inner);
      this.answer = answer;
      answer.onReady = inner::onReady;
    }

    @Override
    public void onMessage(Q message) {
      answer.asked(message);
      super.onMessage(message);
    }

    @Override
    public void onHalfClose() {
      if (!answer.read && answer.returnsValues && answer.connection.isAtShare(answer)) {
        answer.close(answer.connection.refusal(answer), new Metadata());
        return;
      }
      Context context = Context.current();
      waiting = () -> context.run(this::resume);
      if (answer.connection.admits(answer.mayBeLarge, waiting)) {
        waiting = null;
        super.onHalfClose();
      }
    }

    private void resume() {
      if (cancelled) {
        return;
      }
      try {
        super.onHalfClose();
      } catch (RuntimeException broken) {
        LOG.log(System.Logger.Level.ERROR, "request failed after it had waited for the client to read earlier responses", broken);
        answer.close(Status.UNKNOWN.withCause(broken), new Metadata());
      }
    }

    @Override
    public void onCancel() {
      cancelled = true;
      if (waiting != null) {
        answer.connection.forget(waiting);
      }
      answer.ended();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      answer.ended();
      super.onComplete();
    }
  }
}
