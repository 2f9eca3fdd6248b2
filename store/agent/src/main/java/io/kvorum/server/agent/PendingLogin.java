package io.kvorum.server.agent;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Tells local clients to retry while the agent's user may not exist yet, as when an application is
 * applied together with its cluster. A refused login is {@code UNAVAILABLE} for them until the
 * first login has succeeded, but for at most {@link #PATIENCE} after they first got it. A user is
 * created before it gets its role, so the same holds for a denial just after such a refusal.
 *
 * <p>The copy and the DNS server still see the refusal, so that a restarted agent does not serve
 * saved data for a user that has been removed.
 */
final class PendingLogin implements ServerInterceptor {
  static final Duration PATIENCE = Duration.ofMinutes(2);
  static final Duration ROLE_PATIENCE = Duration.ofSeconds(5);

  private static final Status RETRY =
      Status.UNAVAILABLE.withDescription(
          "kvorum agent: the cluster has not accepted the agent's user and password yet; a new user"
              + " may still be being created, so try again");

  private final BooleanSupplier accepted;
  private final LongSupplier nanoTime;
  private OptionalLong firstRefusalNanos = OptionalLong.empty();
  private OptionalLong lastRefusalNanos = OptionalLong.empty();

  PendingLogin(BooleanSupplier accepted, LongSupplier nanoTime) {
    this.accepted = accepted;
    this.nanoTime = nanoTime;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    // Authenticate checks the client's own password, and never reaches the cluster.
    if (call.getMethodDescriptor()
        .getFullMethodName()
        .equals(AuthGrpc.getAuthenticateMethod().getFullMethodName())) {
      return next.startCall(call, headers);
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            super.close(status.isOk() ? status : forClient(status), trailers);
          }
        },
        headers);
  }

  synchronized Status forClient(Status status) {
    long now = nanoTime.getAsLong();
    if (EtcdError.PERMISSION_DENIED.is(status) && lastRefusalNanos.isPresent()) {
      return now - lastRefusalNanos.getAsLong() < ROLE_PATIENCE.toNanos() ? RETRY : status;
    }
    if (!EtcdError.AUTHENTICATION_FAILED.is(status) || accepted.getAsBoolean()) {
      return status;
    }
    lastRefusalNanos = OptionalLong.of(now);
    firstRefusalNanos = OptionalLong.of(firstRefusalNanos.orElse(now));
    return now - firstRefusalNanos.getAsLong() < PATIENCE.toNanos() ? RETRY : status;
  }
}
