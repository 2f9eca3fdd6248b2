package io.kvorum.server.kernel;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.client.EtcdError;
import java.util.concurrent.TimeUnit;

/** Sends responses no faster than the client reads them, by blocking the thread that sends. */
public final class BlockingResponseStream<T> {
  private static final int READY_BYTES = 512 << 10;

  private final ServerCallStreamObserver<T> observer;
  private final String content;
  private boolean cancelled;

  /**
   * The service must create the stream at once, while gRPC still accepts handlers.
   *
   * @param content what errors call the responses, such as "backup"
   */
  public BlockingResponseStream(ServerCallStreamObserver<T> observer, String content) {
    this.content = content;
    this.observer = observer;
    observer.setOnReadyThreshold(READY_BYTES);
    observer.setOnReadyHandler(this::wake);
    observer.setOnCancelHandler(this::cancel);
  }

  private synchronized void wake() {
    notifyAll();
  }

  private synchronized void cancel() {
    cancelled = true;
    notifyAll();
  }

  /**
   * Waits until the client can take the message, and sends it.
   *
   * @throws StatusRuntimeException if the client has gone, or has read nothing for stallSeconds
   */
  public void send(T message, int stallSeconds) {
    awaitReady(stallSeconds);
    observer.onNext(message);
  }

  private synchronized void awaitReady(int stallSeconds) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(stallSeconds);
    while (!cancelled && !observer.isReady()) {
      long left = end - System.nanoTime();
      if (left <= 0) {
        throw Status.ABORTED
            .withDescription(
                "the client has read nothing of the " + content + " for " + stallSeconds + " s")
            .asRuntimeException();
      }
      try {
        wait(TimeUnit.NANOSECONDS.toMillis(left) + 1);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw EtcdError.SERVER_STOPPED.exception();
      }
    }
    if (cancelled) {
      throw Status.CANCELLED
          .withDescription("the client cancelled the " + content + " or disconnected")
          .asRuntimeException();
    }
  }

  public void end() {
    observer.onCompleted();
  }

  public void fail(StatusRuntimeException reason) {
    if (!observer.isCancelled()) {
      observer.onError(reason);
    }
  }
}
