package io.kvorum.server.peer;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.internal.SnapshotPart;
import io.kvorum.protocol.internal.SnapshotReply;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** Hands a follower's FetchSnapshot call to the thread that has asked the follower to make it. */
final class SnapshotFetches {
  private static final long WAIT_SECONDS = 5;

  private final Map<Long, CompletableFuture<SnapshotCall>> expected = new ConcurrentHashMap<>();

  /**
   * Runs {@code ask}, and waits for the member's call. Returns empty if it does not come in time.
   */
  Optional<SnapshotCall> await(long member, Runnable ask) throws InterruptedException {
    CompletableFuture<SnapshotCall> call = new CompletableFuture<>();
    expected.put(member, call);
    try {
      ask.run();
      return Optional.of(call.orTimeout(WAIT_SECONDS, TimeUnit.SECONDS).get());
    } catch (ExecutionException timedOut) {
      return Optional.empty();
    } finally {
      expected.remove(member);
    }
  }

  /** Takes a member's call, or ends it if no thread waits for it. */
  StreamObserver<SnapshotReply> open(long member, ServerCallStreamObserver<SnapshotPart> out) {
    Fetched call = new Fetched(out);
    out.setOnReadyHandler(call::wake);
    out.setOnCancelHandler(call::onCompleted);
    CompletableFuture<SnapshotCall> waiting = expected.get(member);
    if (waiting == null || !waiting.complete(call)) {
      call.close();
    }
    return call;
  }

  private static final class Fetched implements SnapshotCall, StreamObserver<SnapshotReply> {
    private final ServerCallStreamObserver<SnapshotPart> out;

    /** The sender reads each reply before it causes the next, so one is enough. */
    private SnapshotReply reply;

    private volatile boolean ended;

    Fetched(ServerCallStreamObserver<SnapshotPart> out) {
      this.out = out;
    }

    @Override
    public boolean write(SnapshotPart part, long timeoutSeconds)
        throws InterruptedException, TimeoutException {
      await(out::isReady, timeoutSeconds);
      if (ended) {
        return false;
      }
      out.onNext(part);
      return true;
    }

    @Override
    public synchronized SnapshotReply read(long timeoutSeconds)
        throws InterruptedException, TimeoutException {
      await(() -> reply != null, timeoutSeconds);
      SnapshotReply next = reply;
      reply = null;
      return next;
    }

    private synchronized void await(BooleanSupplier condition, long timeoutSeconds)
        throws InterruptedException, TimeoutException {
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
      while (!ended && !condition.getAsBoolean()) {
        long leftNanos = deadline - System.nanoTime();
        if (leftNanos <= 0) {
          throw new TimeoutException();
        }
        TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      }
    }

    private synchronized void wake() {
      notifyAll();
    }

    @Override
    public synchronized void onNext(SnapshotReply next) {
      reply = next;
      wake();
    }

    @Override
    public void onError(Throwable reason) {
      onCompleted();
    }

    @Override
    public void onCompleted() {
      ended = true;
      wake();
    }

    @Override
    public void close() {
      out.onCompleted();
    }
  }
}
