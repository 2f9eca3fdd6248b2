package io.kvorum.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** Makes single gRPC calls and classifies their errors. */
public final class Calls {
  /** The default maximum response size, which is the same as gRPC's. */
  public static final int ANSWER_BYTES = 4 << 20;

  /** The text with which the gRPC client rejects a response above the call's size limit. */
  private static final String TOO_LARGE = "gRPC message exceeds maximum size";

  /** Errors that a retry can fix: an overloaded member, an outdated token or a leader change. */
  private static final List<EtcdError> TEMPORARY =
      List.of(
          EtcdError.TOO_MANY_REQUESTS,
          EtcdError.REVISION_OF_AUTH_STORE_IS_OLD,
          EtcdError.INVALID_AUTH_TOKEN,
          EtcdError.NOT_PRIMARY_LESSOR);

  private Calls() {}

  /**
   * Sends one request and returns the first response, also for streaming methods. The future
   * completes on a thread of the channel, after {@code nanos} at the latest. The call is
   * independent of the current gRPC context.
   *
   * @return a future that fails with {@code StatusRuntimeException}
   */
  public static <Q, A> CompletableFuture<A> unary(
      Channel channel, MethodDescriptor<Q, A> method, Q request, long nanos) {
    return unary(channel, method, request, nanos, ANSWER_BYTES);
  }

  /** Sends one request, with {@code bytesMax} as the maximum response size. */
  public static <Q, A> CompletableFuture<A> unary(
      Channel channel, MethodDescriptor<Q, A> method, Q request, long nanos, int bytesMax) {
    CompletableFuture<A> answer = new CompletableFuture<>();
    try {
      Context.ROOT.run(() -> call(channel, method, request, nanos, bytesMax, answer));
    } catch (RejectedExecutionException | StatusRuntimeException terminated) {
      // A terminated channel has no executor for the listener. gRPC may wrap that rejection.
      answer.completeExceptionally(
          terminated instanceof StatusRuntimeException
                  && !(terminated.getCause() instanceof RejectedExecutionException)
              ? terminated
              : Status.UNAVAILABLE
                  .withDescription("Channel shutdown has completed")
                  .withCause(terminated)
                  .asRuntimeException());
    }
    return answer;
  }

  private static <Q, A> void call(
      Channel channel,
      MethodDescriptor<Q, A> method,
      Q request,
      long nanos,
      int bytesMax,
      CompletableFuture<A> answer) {
    CallOptions options =
        CallOptions.DEFAULT
            .withDeadlineAfter(nanos, TimeUnit.NANOSECONDS)
            .withMaxInboundMessageSize(bytesMax);
    ClientCall<Q, A> call = channel.newCall(method, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A message) {
            answer.complete(message);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            Status failure =
                status.isOk()
                    ? Status.UNAVAILABLE.withDescription("the call ended without an answer")
                    : status;
            answer.completeExceptionally(failure.asRuntimeException(trailers));
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }

  /**
   * Waits for a response.
   *
   * @throws StatusRuntimeException if the call failed
   */
  public static <A> A await(CompletableFuture<A> answer) throws InterruptedException {
    try {
      return answer.get();
    } catch (ExecutionException failure) {
      throw Status.fromThrowable(failure).asRuntimeException();
    }
  }

  /**
   * Waits for a response like a blocking stub: an interrupt causes {@code CANCELLED}, and the
   * interrupt flag stays set.
   */
  public static <A> A join(CompletableFuture<A> answer) {
    try {
      return await(answer);
    } catch (InterruptedException ended) {
      throw interrupted(ended);
    }
  }

  static StatusRuntimeException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return Status.CANCELLED.withDescription("interrupted").withCause(cause).asRuntimeException();
  }

  /** Call this after a failure, so that an interrupt is not taken for a fault of the member. */
  public static void throwIfInterrupted() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  /** Returns a readable reason: the cause of a failed connection, the description, or the code. */
  public static String reason(Status status) {
    if (TransportErrors.isTransportError(status)) {
      return TransportErrors.reason(status);
    }
    return status.getDescription() == null ? status.getCode().toString() : status.getDescription();
  }

  /**
   * Whether the response exceeded the call's size limit. An overloaded member uses the same code.
   */
  public static boolean isTooLarge(Status status) {
    return status.getCode() == Status.Code.RESOURCE_EXHAUSTED
        && status.getDescription() != null
        && status.getDescription().startsWith(TOO_LARGE);
  }

  /** Whether the member is unavailable or too slow, so that another one may do better. */
  public static boolean isUnreachable(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

  /**
   * Whether the same call may succeed later, at another member or after a new login. The failed
   * call may have taken effect.
   */
  public static boolean isTemporary(Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNAUTHENTICATED, CANCELLED -> true;
      default -> TEMPORARY.stream().anyMatch(error -> error.is(status));
    };
  }

  /**
   * Whether the call failed authentication or authorization: the user, password, token or
   * permission is not valid.
   */
  public static boolean isRefusal(Status status) {
    return switch (status.getCode()) {
      case PERMISSION_DENIED, UNAUTHENTICATED -> true;
      default ->
          EtcdError.USER_NAME_IS_EMPTY.is(status) || EtcdError.AUTHENTICATION_FAILED.is(status);
    };
  }
}
