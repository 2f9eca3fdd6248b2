package io.kvorum.server.base;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/** Makes gRPC stream observers from functions. */
public final class Observers {
  private Observers() {}

  /** Returns an observer that ignores the end of its stream. */
  public static <T> StreamObserver<T> of(Consumer<T> onMessage) {
    return of(onMessage, _ -> {}, () -> {});
  }

  public static <T> StreamObserver<T> of(
      Consumer<T> onMessage, Consumer<Throwable> onFailure, Runnable onEnd) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T message) {
        onMessage.accept(message);
      }

      @Override
      public void onError(Throwable failure) {
        onFailure.accept(failure);
      }

      @Override
      public void onCompleted() {
        onEnd.run();
      }
    };
  }
}
