package io.kvorum.server.agent.probe;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.Calls;
import io.kvorum.client.TransportErrors;
import io.kvorum.protocol.health.HealthCheckRequest;
import io.kvorum.protocol.health.HealthCheckResponse;
import io.kvorum.protocol.health.HealthGrpc;
import io.kvorum.server.front.EventLoops;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import javax.net.ssl.SSLException;

/** Calls the standard gRPC health service. Only the status {@code SERVING} passes. */
final class GrpcProbe {
  private final EventLoops loops;

  GrpcProbe(EventLoops loops) {
    this.loops = loops;
  }

  ProbeResult run(ProbeTarget target, Deadline deadline)
      throws ProbeException, InterruptedException {
    List<InetAddress> addresses = Dialer.resolve(target.host(), deadline);
    for (int index = 0; ; index++) {
      try {
        HealthCheckResponse.ServingStatus status = check(target, addresses.get(index), deadline);
        return status == HealthCheckResponse.ServingStatus.SERVING
            ? new ProbeResult.Success()
            : new ProbeResult.Failure(status.name());
      } catch (StatusRuntimeException failure) {
        Status status = failure.getStatus();
        boolean refused = status.getCause() instanceof ConnectException;
        if (!refused || index == addresses.size() - 1) {
          return status.getCode() == Status.Code.DEADLINE_EXCEEDED
              ? new ProbeResult.Failure(deadline.expired())
              : new ProbeResult.Failure(
                  status.getCode() + ": " + TransportErrors.reason(status), refused);
        }
      }
    }
  }

  private HealthCheckResponse.ServingStatus check(
      ProbeTarget target, InetAddress address, Deadline deadline)
      throws ProbeException, InterruptedException {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(new InetSocketAddress(address, target.port()))
            .eventLoopGroup(loops.group())
            .channelType(loops.clientChannel())
            .userAgent(ProbeHeaders.USER_AGENT)
            .directExecutor();
    if (target.protocol() == ProbeTarget.Protocol.GRPC) {
      builder.usePlaintext();
    } else {
      try {
        builder.sslContext(
            GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE).build());
      } catch (SSLException unavailable) {
        throw new ProbeException("cannot set up TLS: " + unavailable.getMessage());
      }
    }
    ManagedChannel channel = builder.build();
    try {
      HealthCheckRequest request =
          HealthCheckRequest.newBuilder().setService(target.resource()).build();
      return Calls.await(
              Calls.unary(channel, HealthGrpc.getCheckMethod(), request, deadline.remainingNanos()))
          .getStatus();
    } finally {
      channel.shutdownNow();
    }
  }
}
