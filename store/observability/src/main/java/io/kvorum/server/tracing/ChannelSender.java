package io.kvorum.server.tracing;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.opentelemetry.common.ComponentLoader;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.GrpcResponse;
import io.opentelemetry.sdk.common.export.GrpcSender;
import io.opentelemetry.sdk.common.export.GrpcSenderConfig;
import io.opentelemetry.sdk.common.export.GrpcSenderProvider;
import io.opentelemetry.sdk.common.export.GrpcStatusCode;
import io.opentelemetry.sdk.common.export.MessageWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Carries the OTLP exporter's requests over the server's own gRPC library, in place of the SDK's
 * default sender, which needs OkHttp and Kotlin. A request waits for a connection until its
 * timeout, and is not repeated.
 */
final class ChannelSender implements GrpcSender {
  private final ManagedChannel channel;
  private final MethodDescriptor<byte[], byte[]> method;
  private final Duration timeout;

  private ChannelSender(ManagedChannel channel, GrpcSenderConfig config) {
    this.channel = channel;
    this.timeout = config.getTimeout();
    this.method =
        MethodDescriptor.newBuilder(new Bytes(), new Bytes())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(config.getFullMethodName())
            .build();
  }

  /**
   * Gives the exporter this sender without a ServiceLoader, which a native build would need to
   * know.
   */
  static ComponentLoader loader(ManagedChannel channel) {
    GrpcSenderProvider provider = config -> new ChannelSender(channel, config);
    return new ComponentLoader() {
      @Override
      public <T> Iterable<T> load(Class<T> type) {
        return type.isInstance(provider) ? List.of(type.cast(provider)) : List.of();
      }
    };
  }

  @Override
  public void send(
      MessageWriter request, Consumer<GrpcResponse> onResponse, Consumer<Throwable> onError) {
    ByteArrayOutputStream encoded = new ByteArrayOutputStream(request.getContentLength());
    try {
      request.writeMessage(encoded);
    } catch (IOException e) {
      onError.accept(e);
      return;
    }
    CallOptions options =
        CallOptions.DEFAULT
            .withWaitForReady()
            .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
    ClientCall<byte[], byte[]> call = channel.newCall(method, options);
    call.start(
        new ClientCall.Listener<>() {
          private byte[] response = new byte[0];

          @Override
          public void onMessage(byte[] message) {
            response = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
              // After a long outage, gRPC would wait up to two minutes before it connects again.
              channel.resetConnectBackoff();
            }
            onResponse.accept(response(status, response));
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(encoded.toByteArray());
    call.halfClose();
  }

  private static GrpcResponse response(Status status, byte[] message) {
    return new GrpcResponse() {
      @Override
      public GrpcStatusCode getStatusCode() {
        return GrpcStatusCode.fromValue(status.getCode().value());
      }

      @Override
      public String getStatusDescription() {
        return status.getDescription();
      }

      @Override
      public byte[] getResponseMessage() {
        return message;
      }
    };
  }

  /** The channel's owner closes it. */
  @Override
  public CompletableResultCode shutdown() {
    return CompletableResultCode.ofSuccess();
  }

  static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] message) {
      return new ByteArrayInputStream(message);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
