package io.kvorum.server.base;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Receives the outcome of one request exactly once, on any thread (usually the raft thread, right after its batch was published). Must not block.
 *
 * @param <T> the answer, without its header's revision being changed by the receiver
 */
public interface Completion<T> {
  void done(T answer);

  /** Returns a completion with one action for each outcome. */
  static <T> Completion<T> of(Consumer<T> onDone, Consumer<StatusRuntimeException> onFailure) {
    return new Completion<>() {
      @Override
      public void done(T answer) {
        onDone.accept(answer);
      }

      @Override
      public void failed(StatusRuntimeException reason) {
        onFailure.accept(reason);
      }
    };
  }

  /** Answers a unary call with the outcome. */
  static <T> Completion<T> to(StreamObserver<T> observer) {
    return to(observer, answer -> answer);
  }

  /** Answers a unary call with the failure, or with a response that is made from the answer. */
  static <T, R> Completion<T> to(StreamObserver<R> observer, Function<T, R> response) {
    return of(
        answer -> {
          observer.onNext(response.apply(answer));
          observer.onCompleted();
        },
        observer::onError);
  }

  /** Completes a future with the outcome. */
  static <T> Completion<T> into(CompletableFuture<T> future) {
    return of(future::complete, future::completeExceptionally);
  }

  /** Nobody wants to know. */
  static <T> Completion<T> ignored() {
    return of(_ -> {}, _ -> {});
  }

  /** Returns a completion that converts its answer and passes it to this one. A failure is passed on unchanged. */
  default Completion<T> mapped(UnaryOperator<T> convert) {
    return of(answer -> done(convert.apply(answer)), this::failed);
  }

  /** Returns a completion that runs an action, and then passes either outcome to this one. */
  default Completion<T> after(Runnable action) {
    return of(
        answer -> {
          action.run();
          done(answer);
        },
        reason -> {
          action.run();
          failed(reason);
        });
  }

  /** The request was refused or its outcome is unknown (the time-out family). */
  void failed(StatusRuntimeException reason);
}
