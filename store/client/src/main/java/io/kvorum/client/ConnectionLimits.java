package io.kvorum.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannelBuilder;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The timeouts and sizes that a user has chosen. Each command has its own defaults for the rest.
 */
public final class ConnectionLimits {
  /** Leaves all defaults in force. */
  public static final ConnectionLimits NONE = new ConnectionLimits(Map.of(), 0, 0);

  private final Map<ConnectionFlag, Duration> durations;
  private final int requestBytes;
  private final int responseBytes;

  ConnectionLimits(Map<ConnectionFlag, Duration> durations, int requestBytes, int responseBytes) {
    this.durations = Map.copyOf(durations);
    this.requestBytes = requestBytes;
    this.responseBytes = responseBytes;
  }

  /** Returns the value of a flag that takes a duration. */
  public Duration duration(ConnectionFlag flag, Duration byDefault) {
    return durations.getOrDefault(flag, byDefault);
  }

  /** Returns the deadline of a short request that may have to open the connection first. */
  public Duration requestTimeout(Duration byDefault) {
    return duration(ConnectionFlag.COMMAND_TIMEOUT, byDefault)
        .plus(duration(ConnectionFlag.DIAL_TIMEOUT, Duration.ZERO));
  }

  /** Returns the size of the largest response to accept. */
  public int responseBytes(int byDefault) {
    return responseBytes > 0 ? responseBytes : byDefault;
  }

  /** Overrides the keepalive times and message sizes that the builder has. */
  public ManagedChannelBuilder<?> applyTo(ManagedChannelBuilder<?> builder) {
    if (durations.containsKey(ConnectionFlag.KEEPALIVE_TIME)) {
      builder.keepAliveTime(
          durations.get(ConnectionFlag.KEEPALIVE_TIME).toNanos(), TimeUnit.NANOSECONDS);
    }
    if (durations.containsKey(ConnectionFlag.KEEPALIVE_TIMEOUT)) {
      builder.keepAliveTimeout(
          durations.get(ConnectionFlag.KEEPALIVE_TIMEOUT).toNanos(), TimeUnit.NANOSECONDS);
    }
    if (responseBytes > 0) {
      builder.maxInboundMessageSize(responseBytes);
    }
    return requestBytes > 0 || responseBytes > 0 ? builder.intercept(new MessageSizes()) : builder;
  }

  /** The limits of a call take precedence over those of its channel. */
  private final class MessageSizes implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      CallOptions limited =
          requestBytes > 0 ? options.withMaxOutboundMessageSize(requestBytes) : options;
      return next.newCall(
          method, responseBytes > 0 ? limited.withMaxInboundMessageSize(responseBytes) : limited);
    }
  }
}
