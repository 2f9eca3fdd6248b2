package io.kvorum.server.backup;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.BackupGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Iterator;
import java.util.function.Consumer;

/** Forwards the calls of a backup to a member, and lets a test fail any of them. */
final class BackupProxy implements AutoCloseable {
  private final Channel member;
  private final Consumer<Object> onResponse;
  private final Server server;

  /** The listener sees each response first. A status that it throws ends the call instead. */
  BackupProxy(Channel member, Consumer<Object> onResponse) throws IOException {
    this.member = member;
    this.onResponse = onResponse;
    this.server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(forwarding(BackupGrpc.getServiceDescriptor()))
            .addService(forwarding(AdminGrpc.getServiceDescriptor()))
            .build()
            .start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getPort();
  }

  private ServerServiceDefinition forwarding(ServiceDescriptor service) {
    ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
    service.getMethods().forEach(method -> add(definition, method));
    return definition.build();
  }

  private <Q, R> void add(ServerServiceDefinition.Builder to, MethodDescriptor<Q, R> method) {
    to.addMethod(
        method,
        ServerCalls.asyncServerStreamingCall((request, out) -> forward(method, request, out)));
  }

  private <Q, R> void forward(MethodDescriptor<Q, R> method, Q request, StreamObserver<R> out) {
    try {
      Iterator<R> responses =
          ClientCalls.blockingServerStreamingCall(member, method, CallOptions.DEFAULT, request);
      while (responses.hasNext()) {
        R response = responses.next();
        onResponse.accept(response);
        out.onNext(response);
      }
      out.onCompleted();
    } catch (StatusRuntimeException failed) {
      out.onError(failed);
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
