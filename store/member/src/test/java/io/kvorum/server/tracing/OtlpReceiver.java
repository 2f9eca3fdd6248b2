package io.kvorum.server.tracing;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** OTLP's trace service on loopback. It decodes requests by the field numbers of trace.proto. */
final class OtlpReceiver implements AutoCloseable {
  private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";

  final List<Span> spans = new CopyOnWriteArrayList<>();
  private final Server server;

  record Span(
      String name,
      String trace,
      String id,
      String parent,
      long kind,
      long status,
      Map<String, Object> attributes,
      List<String> events,
      Map<String, Object> resource) {}

  /**
   * @param responsive requests get no response before this completes
   */
  OtlpReceiver(CompletableFuture<?> responsive) throws IOException {
    ServerCalls.UnaryMethod<byte[], byte[]> method =
        (request, response) -> {
          receive(parse(ByteString.copyFrom(request)));
          responsive.thenRun(() -> {
            response.onNext(new byte[0]);
            response.onCompleted();
          });
        };
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(
                ServerServiceDefinition.builder(SERVICE)
                    .addMethod(ScriptedCollector.EXPORT, ServerCalls.asyncUnaryCall(method))
                    .build())
            .build()
            .start();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  List<Span> named(String name) {
    return spans.stream().filter(span -> span.name().equals(name)).toList();
  }

  private void receive(UnknownFieldSet request) {
    for (UnknownFieldSet ofResource : messages(request, 1)) {
      Map<String, Object> resource = attributes(parse(bytes(ofResource, 1)), 1);
      for (UnknownFieldSet ofScope : messages(ofResource, 2)) {
        spans.addAll(messages(ofScope, 2).stream().map(span -> span(span, resource)).toList());
      }
    }
  }

  private static Span span(UnknownFieldSet span, Map<String, Object> resource) {
    return new Span(
        bytes(span, 5).toStringUtf8(),
        hex(span, 1),
        hex(span, 2),
        hex(span, 4),
        number(span, 6),
        number(parse(bytes(span, 15)), 3),
        attributes(span, 9),
        messages(span, 11).stream().map(event -> bytes(event, 2).toStringUtf8()).toList(),
        resource);
  }

  private static Map<String, Object> attributes(UnknownFieldSet owner, int field) {
    Map<String, Object> attributes = new HashMap<>();
    for (UnknownFieldSet pair : messages(owner, field)) {
      UnknownFieldSet any = parse(bytes(pair, 2));
      Object value = bytes(any, 1).toStringUtf8();
      if (any.hasField(2)) {
        value = number(any, 2) != 0;
      } else if (any.hasField(3)) {
        value = number(any, 3);
      }
      attributes.put(bytes(pair, 1).toStringUtf8(), value);
    }
    return attributes;
  }

  private static List<UnknownFieldSet> messages(UnknownFieldSet owner, int field) {
    return owner.getField(field).getLengthDelimitedList().stream()
        .map(OtlpReceiver::parse)
        .toList();
  }

  private static String hex(UnknownFieldSet owner, int field) {
    return HexFormat.of().formatHex(bytes(owner, field).toByteArray());
  }

  private static ByteString bytes(UnknownFieldSet owner, int field) {
    return ByteString.copyFrom(owner.getField(field).getLengthDelimitedList());
  }

  private static long number(UnknownFieldSet owner, int field) {
    return owner.getField(field).getVarintList().stream().findFirst().orElse(0L);
  }

  private static UnknownFieldSet parse(ByteString message) {
    try {
      return UnknownFieldSet.parseFrom(message);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
