package io.kvorum.server.tracing;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.RetryInfo;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.server.base.BytesMarshaller;
import io.kvorum.server.base.Version;
import io.kvorum.server.tls.ClientChannels;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/** OTLP over the server's own gRPC library. A request waits for a connection until its timeout. */
final class GrpcTransport implements Transport {
  static final MethodDescriptor<byte[], byte[]> EXPORT =
      MethodDescriptor.newBuilder(BytesMarshaller.INSTANCE, BytesMarshaller.INSTANCE)
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("opentelemetry.proto.collector.trace.v1.TraceService/Export")
          .build();

  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final ManagedChannel channel;
  private final CallOptions options;

  GrpcTransport(CollectorSettings collector) throws IOException {
    Metadata headers = new Metadata();
    for (var header : collector.headers().entrySet()) {
      headers.put(
          Metadata.Key.of(header.getKey(), Metadata.ASCII_STRING_MARSHALLER), header.getValue());
    }
    options =
        CallOptions.DEFAULT.withWaitForReady().withCompression(collector.gzip() ? "gzip" : null);
    channel =
        ClientChannels.builder(collector.endpoint().address(), collector.tls())
            .userAgent("kvorum/" + Version.kvorum())
            .maxInboundMessageSize(RESPONSE_BYTES_MAX)
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    // This starts to connect in the background.
    channel.getState(true);
  }

  @Override
  public Result send(byte[] request, Duration timeout) {
    if (isUnreachable()) {
      // After a long outage, gRPC would wait up to two minutes before it connects again.
      channel.resetConnectBackoff();
    }
    try {
      byte[] response =
          ClientCalls.blockingUnaryCall(
              channel, EXPORT, options.withDeadlineAfter(timeout), request);
      return new Accepted(ByteString.copyFrom(response));
    } catch (StatusRuntimeException failure) {
      Status status = failure.getStatus();
      Optional<Duration> delay =
          Optional.ofNullable(failure.getTrailers())
              .map(trailers -> trailers.get(DETAILS))
              .flatMap(GrpcTransport::retryDelay);
      boolean retryable =
          switch (status.getCode()) {
            case CANCELLED, DEADLINE_EXCEEDED, ABORTED, OUT_OF_RANGE, UNAVAILABLE, DATA_LOSS ->
                true;
            case RESOURCE_EXHAUSTED -> delay.isPresent();
            default -> false;
          };
      return new Failed(
          status.getCode().name(),
          Objects.toString(status.getDescription(), ""),
          retryable,
          delay.orElse(Duration.ZERO));
    }
  }

  /** Avoids Any.unpack, which needs reflection metadata in the native executable. */
  private static Optional<Duration> retryDelay(byte[] status) {
    try {
      for (Any detail : com.google.rpc.Status.parseFrom(status).getDetailsList()) {
        if (detail.getTypeUrl().endsWith("/google.rpc.RetryInfo")) {
          var delay = RetryInfo.parseFrom(detail.getValue()).getRetryDelay();
          return Optional.of(Duration.ofSeconds(delay.getSeconds(), delay.getNanos()));
        }
      }
      return Optional.empty();
    } catch (InvalidProtocolBufferException | ArithmeticException malformed) {
      return Optional.empty();
    }
  }

  @Override
  public boolean isUnreachable() {
    return channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
