package io.kvorum.server.tracing;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.kvorum.server.base.BytesMarshaller;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.zip.GZIPInputStream;
import javax.net.ssl.SSLParameters;

/** A collector on loopback that gives the replies of its script, and then accepts everything. */
final class ScriptedCollector implements AutoCloseable {
  static final MethodDescriptor<byte[], byte[]> EXPORT =
      MethodDescriptor.newBuilder(BytesMarshaller.INSTANCE, BytesMarshaller.INSTANCE)
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("opentelemetry.proto.collector.trace.v1.TraceService/Export")
          .build();
  static final Reply SILENCE = new Reply(Status.Code.UNKNOWN, 0, "", ByteString.EMPTY);

  final Queue<Reply> script = new ConcurrentLinkedQueue<>();
  final List<Request> requests = new CopyOnWriteArrayList<>();
  final int port;
  private final Runnable stop;

  record Request(long nanos, String path, UnaryOperator<String> headers, ByteString body) {}

  /**
   * A reply for both protocols.
   *
   * @param retryAfter seconds, or empty
   * @param body the response, or the text of an error
   */
  record Reply(Status.Code grpc, int http, String retryAfter, ByteString body) {
    static Reply success(ByteString response) {
      return new Reply(Status.Code.OK, 200, "", response);
    }

    com.google.rpc.Status error() {
      return com.google.rpc.Status.newBuilder().setCode(grpc.value()).setMessageBytes(body).build();
    }
  }

  ScriptedCollector(String protocol, Optional<SslContextBuilder> mutualTls) throws IOException {
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", 0);
    if (protocol.equals("grpc")) {
      NettyServerBuilder builder =
          NettyServerBuilder.forAddress(address)
              .addService(
                  ServerServiceDefinition.builder(EXPORT.getServiceName())
                      .addMethod(EXPORT, this::serveGrpc)
                      .build());
      if (mutualTls.isPresent()) {
        builder.sslContext(
            GrpcSslContexts.configure(mutualTls.get()).clientAuth(ClientAuth.REQUIRE).build());
      }
      Server server = builder.build().start();
      port = server.getPort();
      stop = server::shutdownNow;
    } else {
      HttpServer server = mutualTls.isPresent() ? https(mutualTls.get()) : HttpServer.create();
      server.bind(address, 0);
      server.createContext("/", this::serveHttp);
      server.start();
      port = server.getAddress().getPort();
      stop = () -> server.stop(0);
    }
  }

  private static HttpServer https(SslContextBuilder tls) throws IOException {
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(
        new HttpsConfigurator(((JdkSslContext) tls.build()).context()) {
          @Override
          public void configure(HttpsParameters connection) {
            SSLParameters parameters = getSSLContext().getDefaultSSLParameters();
            parameters.setNeedClientAuth(true);
            connection.setSSLParameters(parameters);
          }
        });
    return server;
  }

  private Reply receive(String path, UnaryOperator<String> headers, byte[] body) {
    requests.add(new Request(System.nanoTime(), path, headers, ByteString.copyFrom(body)));
    return Optional.ofNullable(script.poll()).orElse(Reply.success(ByteString.EMPTY));
  }

  private ServerCall.Listener<byte[]> serveGrpc(ServerCall<byte[], byte[]> call, Metadata headers) {
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] body) {
        Reply reply =
            receive(
                "",
                name -> headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)),
                body);
        if (reply.grpc() == Status.Code.OK) {
          call.sendHeaders(new Metadata());
          call.sendMessage(reply.body().toByteArray());
          call.close(Status.OK, new Metadata());
        } else if (!reply.equals(SILENCE)) {
          var error = StatusProto.toStatusException(reply.error());
          call.close(error.getStatus(), error.getTrailers());
        }
      }
    };
  }

  private void serveHttp(HttpExchange exchange) throws IOException {
    UnaryOperator<String> headers = exchange.getRequestHeaders()::getFirst;
    InputStream in = exchange.getRequestBody();
    if ("gzip".equals(headers.apply("content-encoding"))) {
      in = new GZIPInputStream(in);
    }
    Reply reply = receive(exchange.getRequestURI().toString(), headers, in.readAllBytes());
    if (reply.equals(SILENCE)) {
      return;
    }
    try (exchange) {
      if (!reply.retryAfter().isEmpty()) {
        exchange.getResponseHeaders().set("Retry-After", reply.retryAfter());
      }
      exchange.sendResponseHeaders(reply.http(), 0);
      ByteString body = reply.http() == 200 ? reply.body() : reply.error().toByteString();
      body.writeTo(exchange.getResponseBody());
    }
  }

  @Override
  public void close() {
    stop.run();
  }
}
