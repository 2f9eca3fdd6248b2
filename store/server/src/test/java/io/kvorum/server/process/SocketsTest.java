package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.tls.Authority;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests clusters that listen only on Unix sockets. */
@Timeout(120)
@EnabledOnOs(value = OS.LINUX, disabledReason = "Unix sockets need Netty's epoll transport")
class SocketsTest {
  @TempDir Path temp;

  private final List<Server> running = new ArrayList<>();

  @AfterEach
  void stopAll() {
    running.forEach(Server::close);
  }

  private String url(String scheme, String name) {
    return scheme + "://" + temp.resolve(name);
  }

  private void start(int members, String scheme, String... more) throws Exception {
    String cluster =
        IntStream.range(0, members)
            .mapToObj(i -> "m" + i + "=" + url(scheme, "localhost:" + i))
            .collect(Collectors.joining(","));
    for (int i = 0; i < members; i++) {
      String client = url(scheme, "client" + i);
      running.add(
          Server.start(
              MemberFlags.config(
                  "m" + i,
                  temp.resolve("m" + i),
                  client,
                  url(scheme, "localhost:" + i),
                  cluster,
                  Stream.concat(
                          Stream.of("--listen-metrics-urls=" + url(scheme, "metrics" + i)),
                          Stream.of(more))
                      .toArray(String[]::new))));
    }
  }

  private static PutRequest put(String value) {
    return PutRequest.newBuilder().setKey(copyFromUtf8("k")).setValue(copyFromUtf8(value)).build();
  }

  private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
    return KVGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .withDeadlineAfter(60, TimeUnit.SECONDS);
  }

  @Test
  void three_members_serve_a_client_of_grpc_and_replace_sockets_that_were_left() throws Exception {
    // A killed member leaves such a socket file behind.
    ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(temp.resolve("localhost:1")))
        .close();
    start(3, "unix");
    ManagedChannel first = plain("client0");
    ManagedChannel last = plain("client2");
    kv(first).put(put("v"));
    assertThat(
            kv(last).range(RangeRequest.newBuilder().setKey(copyFromUtf8("k")).build()).getCount())
        .isEqualTo(1);
    assertThat(
            ClusterGrpc.newBlockingStub(last)
                .memberList(MemberListRequest.getDefaultInstance())
                .getMembersList())
        .extracting(Member::getClientURLsList)
        .allMatch(urls -> urls.size() == 1 && urls.getFirst().startsWith("unix:///"));
    for (ManagedChannel channel : List.of(first, last)) {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
    stopAll();
    running.clear();
    try (Stream<Path> left = Files.list(temp)) {
      assertThat(left).allMatch(Files::isDirectory);
    }
  }

  private ManagedChannel plain(String socket) {
    return Grpc.newChannelBuilder(url("unix", socket), InsecureChannelCredentials.create()).build();
  }

  @Test
  void with_tls_a_certificate_has_the_name_of_the_socket() throws Exception {
    Authority authority = new Authority("root");
    Path ca = temp.resolve("ca.pem");
    Authority.write(ca, Authority.pem(authority.certificate));
    authority
        .issue("member", "localhost", "client0")
        .write(temp.resolve("cert.pem"), temp.resolve("key.pem"));
    start(
        2,
        "unixs",
        "--cert-file=" + temp.resolve("cert.pem"),
        "--key-file=" + temp.resolve("key.pem"),
        "--peer-cert-file=" + temp.resolve("cert.pem"),
        "--peer-key-file=" + temp.resolve("key.pem"),
        "--peer-trusted-ca-file=" + ca,
        "--peer-client-cert-auth");
    Tls trusting = new Tls(Optional.of(Tls.Pem.in(ca)), Optional.empty(), false);
    ManagedChannel named = Address.parse(url("unixs", "client0"), false).connect(trusting).build();
    kv(named).put(put("v"));
    ManagedChannel other = Address.parse(url("unixs", "client1"), false).connect(trusting).build();
    KVGrpc.KVBlockingStub refused =
        KVGrpc.newBlockingStub(other).withDeadlineAfter(60, TimeUnit.SECONDS);
    assertThatThrownBy(() -> refused.put(put("w")))
        .hasRootCauseInstanceOf(CertificateException.class);
    for (ManagedChannel channel : List.of(named, other)) {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
  }
}
