package io.kvorum.discovery;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.Login;
import io.kvorum.client.Route;
import io.kvorum.client.registration.BlockingCalls;
import java.util.concurrent.TimeUnit;

/** Makes blocking calls over a route. A read goes to the next endpoint if one is unavailable. */
record RouteCalls(Route route) implements BlockingCalls {
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int READ_ATTEMPTS_MAX = 3;

  @Override
  public <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, READ_ATTEMPTS_MAX);
  }

  @Override
  public <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
    return call(method, request, 1);
  }

  private <Q, A> A call(MethodDescriptor<Q, A> method, Q request, int attemptsMax) {
    for (int attempt = 1; ; attempt++) {
      Channel channel = route.channel();
      try {
        return withToken(channel, method, request);
      } catch (StatusRuntimeException failure) {
        if (!Calls.isUnreachable(failure.getStatus())) {
          throw failure;
        }
        route.turn(channel);
        if (attempt == attemptsMax) {
          throw failure;
        }
      }
    }
  }

  /**
   * Repeats the call once if its auth token has expired, because the channel then logs in again.
   */
  private static <Q, A> A withToken(Channel channel, MethodDescriptor<Q, A> method, Q request) {
    try {
      return Calls.join(Calls.unary(channel, method, request, CALL_NANOS));
    } catch (StatusRuntimeException refused) {
      if (!Login.wantsToken(refused.getStatus())) {
        throw refused;
      }
      return Calls.join(Calls.unary(channel, method, request, CALL_NANOS));
    }
  }
}
