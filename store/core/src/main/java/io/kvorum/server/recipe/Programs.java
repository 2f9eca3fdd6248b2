package io.kvorum.server.recipe;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.HeapBudget;
import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Runs calls as programs that may wait, each on a thread of its own. Every error has the code Unknown, as in etcd. */
final class Programs {
  static final int WAITING_MAX = 65_536;

  /** The heap for the stack and the internal watch of a waiting call, beyond what its open calls count. */
  static final int WAITING_BYTES = 16 << 10;
  private static final System.Logger LOG = System.getLogger(Programs.class.getName());

  private final Executor threads;
  private final AtomicLong waiting = new AtomicLong();
  private final LongSupplier waitingMax;

  /**
   * @param threads a (virtual) thread for each task
   */
  Programs(Executor threads, HeapBudget heap) {
    long max = Math.min(WAITING_MAX, MemoryShares.ofProcess().heapBytes() / 2 / WAITING_BYTES);
    this.waitingMax = heap.limit(() -> max, waiting::get, WAITING_BYTES);
    this.threads = threads;
  }

  /** Answers a unary call with what the program returns. It is not limited, so that an owner can leave while the line is full. */
  <A> void answer(StreamObserver<A> observer, Supplier<A> program) {
    run(observer, answering(observer, program), () -> {});
  }

  /** As {@link #answer}, for a program that may wait for ever. */
  <A> void answerAfterWaiting(StreamObserver<A> observer, Supplier<A> program) {
    runWaiting(observer, answering(observer, program));
  }

  private static <A> Runnable answering(StreamObserver<A> observer, Supplier<A> program) {
    return () -> {
      observer.onNext(program.get());
      observer.onCompleted();
    };
  }

  /** Runs a program that answers by itself and may wait for ever, unless too many do. */
  void runWaiting(StreamObserver<?> observer, Runnable program) {
    if (waiting.incrementAndGet() > waitingMax.getAsLong()) {
      waiting.decrementAndGet();
      fail(observer, EtcdError.TOO_MANY_REQUESTS.text());
      return;
    }
    run(observer, program, waiting::decrementAndGet);
  }

  /** Runs a step that keeps a message while it waits. The message and its encoded copy count as further waiting calls. */
  <T> T holding(Message message, Supplier<T> step) {
    long calls = 2L * message.getSerializedSize() / WAITING_BYTES;
    try {
      if (calls > 0 && waiting.addAndGet(calls) > waitingMax.getAsLong()) {
        throw new RecipeException(EtcdError.TOO_MANY_REQUESTS.text());
      }
      return step.get();
    } finally {
      waiting.addAndGet(-calls);
    }
  }

  private void run(StreamObserver<?> observer, Runnable program, Runnable ended) {
    Context context = Context.current();
    threads.execute(
        context.wrap(
            () -> {
              try {
                program.run();
              } catch (RecipeException refused) {
                fail(observer, refused.getMessage());
              } catch (StatusRuntimeException failed) {
                fail(observer, text(context, failed.getStatus()));
              } catch (RuntimeException broken) {
                LOG.log(Level.WARNING, "Lock or Election request failed", broken);
                fail(observer, String.valueOf(broken.getMessage()));
              } finally {
                ended.run();
              }
            }));
  }

  private static String text(Context context, Status status) {
    if (context.isCancelled()) {
      return status.getCode() == Status.Code.DEADLINE_EXCEEDED ? EtcdError.DEADLINE_EXCEEDED.text() : "context canceled";
    }
    return String.valueOf(status.getDescription());
  }

  private static void fail(StreamObserver<?> observer, String text) {
    try {
      observer.onError(Status.UNKNOWN.withDescription(text).asRuntimeException());
    } catch (RuntimeException gone) {
      boolean cancelled = observer instanceof ServerCallStreamObserver<?> call && call.isCancelled();
      LOG.log(cancelled ? Level.DEBUG : Level.WARNING, "cannot deliver a response to its client", gone);
    }
  }
}
