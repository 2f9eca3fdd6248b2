package io.kvorum.server.auth;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.EtcdError;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A call that is started later. Until then no message is let in, so that only its end can come before. A call from inside this process has its message there while its service
 * is being started, on the same thread: what comes waits for its turn.
 */
final class DelayedCall<Q, R> extends ServerCall.Listener<Q> {
  private static final System.Logger LOG = System.getLogger(DelayedCall.class.getName());
  private static final long POLL_MILLIS = 2;

  private final ServerCall<Q, R> call;
  private final Metadata headers;
  private final ServerCallHandler<Q, R> handler;

  /** All that happens to the call, one after the other. */
  private final SynchronizationContext turns = new SynchronizationContext((thread, broken) -> failed(broken));

  /** Null until then; in turn. */
  private ServerCall.Listener<Q> started;

  private volatile boolean ended;

  DelayedCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> handler) {
    this.call = call;
    this.headers = headers;
    this.handler = handler;
  }

  /** Starts the call when the condition holds or the time is over, whichever comes first. */
  void startWhen(BooleanSupplier condition, ScheduledExecutorService timer, long waitMillis) {
    look(condition, timer, waitMillis / POLL_MILLIS);
  }

  private void look(BooleanSupplier condition, ScheduledExecutorService timer, long looksLeft) {
    if (ended) {
      return;
    }
    if (condition.getAsBoolean() || looksLeft <= 0) {
      turns.execute(this::start);
      return;
    }
    try {
      timer.schedule(() -> look(condition, timer, looksLeft - 1), POLL_MILLIS, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      turns.execute(() -> end(EtcdError.SERVER_STOPPED.status()));
    }
  }

  private void start() {
    if (!ended) {
      started = handler.startCall(call, headers);
      started.onReady();
    }
  }

  private void end(Status status) {
    if (!ended) {
      ended = true;
      call.close(status, new Metadata());
    }
  }

  private void failed(Throwable broken) {
    LOG.log(System.Logger.Level.ERROR, "request failed after waiting for its auth token", broken);
    end(Status.UNKNOWN.withCause(broken));
  }

  @Override
  public void onMessage(Q message) {
    turns.execute(() -> started.onMessage(message));
  }

  @Override
  public void onHalfClose() {
    turns.execute(
        () -> {
          if (started != null) {
            started.onHalfClose();
          }
        });
  }

  @Override
  public void onCancel() {
    turns.execute(
        () -> {
          ended = true;
          if (started != null) {
            started.onCancel();
          }
        });
  }

  @Override
  public void onComplete() {
    turns.execute(
        () -> {
          if (started != null) {
            started.onComplete();
          }
        });
  }

  @Override
  public void onReady() {
    turns.execute(
        () -> {
          if (started != null) {
            started.onReady();
          }
        });
  }
}
