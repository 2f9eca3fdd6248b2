package io.kvorum.operator.console;

import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Headers;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthenticateResponse;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListResponse;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A fake member of a release without Usage and Load. It takes a call without a token for root's, as
 * a member does with the operator's client certificate, and records who reads and writes keys.
 */
final class FakeMember implements AutoCloseable {
  static final String TOKEN = "valid.1";

  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** Each accepted Range and Txn, with its token or "root". */
  final List<String> served = new CopyOnWriteArrayList<>();

  /** The person of each accepted call that names one. */
  final List<String> persons = new CopyOnWriteArrayList<>();

  private final boolean auth;
  private final Server server;

  FakeMember(boolean auth) throws IOException {
    this(auth, List.of());
  }

  FakeMember(boolean auth, List<ServerServiceDefinition> further) throws IOException {
    this.auth = auth;
    ServerServiceDefinition.Builder kv = ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME);
    add(kv, KVGrpc.getRangeMethod(), RangeResponse.getDefaultInstance());
    add(kv, KVGrpc.getTxnMethod(), TxnResponse.newBuilder().setSucceeded(true).build());
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                InsecureServerCredentials.create())
            .addService(kv.build())
            .addServices(further)
            .addService(
                only(
                    MaintenanceGrpc.getStatusMethod(),
                    StatusResponse.newBuilder().setLeader(1).build()))
            .addService(only(AdminGrpc.getDescribeMethod(), DescribeResponse.getDefaultInstance()))
            .addService(
                only(ClusterGrpc.getMemberListMethod(), MemberListResponse.getDefaultInstance()))
            .addService(
                only(
                    AuthGrpc.getAuthenticateMethod(),
                    AuthenticateResponse.newBuilder().setToken(TOKEN).build()))
            .build()
            .start();
  }

  Endpoint endpoint() {
    return new Endpoint("kv-0", "http://127.0.0.1:" + server.getPort());
  }

  private <Q, A> ServerServiceDefinition only(MethodDescriptor<Q, A> method, A response) {
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(method.getServiceName());
    add(service, method, response);
    return service.build();
  }

  private <Q, A> void add(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method, A response) {
    service.addMethod(
        method,
        (call, headers) -> {
          String token = Objects.requireNonNullElse(headers.get(HEADER), "root");
          if (auth && !token.equals("root") && !token.equals(TOKEN)) {
            call.close(EtcdError.INVALID_AUTH_TOKEN.status(), new Metadata());
            return new ServerCall.Listener<>() {};
          }
          if (KVGrpc.SERVICE_NAME.equals(method.getServiceName())) {
            served.add(method.getBareMethodName() + " " + token);
          }
          if (headers.containsKey(Headers.ON_BEHALF_OF)) {
            persons.add(new String(headers.get(Headers.ON_BEHALF_OF), StandardCharsets.UTF_8));
          }
          return ServerCalls.<Q, A>asyncUnaryCall(
                  (request, answer) -> {
                    answer.onNext(response);
                    answer.onCompleted();
                  })
              .startCall(call, headers);
        });
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
