package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.MemberRemoveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.SilentProxy;
import io.kvorum.server.tls.Authority;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests members with peer TLS, each behind a proxy that accepts connections before the member
 * listens and then stays silent.
 */
@Tag("integration")
class ForwardedPeersTest {
  /** Waiting for the timeouts of gRPC and Netty would take 15 s. */
  private static final Duration FEW_SECONDS = Duration.ofSeconds(8);

  @TempDir Path temp;

  private final List<Integer> clientPorts = FreePorts.some(3);
  private final List<Integer> peerPorts = FreePorts.some(3);
  private final List<SilentProxy> forwarders = new ArrayList<>();
  private final Map<Integer, Server> running = new TreeMap<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeEach
  void prepare() throws Exception {
    Authority authority = new Authority("root");
    authority
        .issue("member", "localhost", "127.0.0.1")
        .write(temp.resolve("cert"), temp.resolve("key"));
    Authority.write(temp.resolve("ca"), Authority.pem(authority.certificate));
    for (int i = 0; i < 3; i++) {
      forwarders.add(new SilentProxy(peerPorts.get(i)));
      channels.add(
          NettyChannelBuilder.forAddress("127.0.0.1", clientPorts.get(i)).usePlaintext().build());
    }
  }

  @AfterEach
  void stopAll() throws Exception {
    for (ManagedChannel channel : channels) {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
    running.values().forEach(Server::close);
    for (SilentProxy forwarder : forwarders) {
      forwarder.close();
    }
  }

  private String advertised(int member) {
    return "https://127.0.0.1:" + forwarders.get(member).port();
  }

  private void start(int member, String state) throws Exception {
    String cluster =
        Stream.of(0, 1, 2).map(i -> "m" + i + "=" + advertised(i)).collect(Collectors.joining(","));
    running.put(
        member,
        Server.start(
            MemberFlags.config(
                "m" + member,
                temp.resolve("m" + member + state),
                "http://127.0.0.1:" + clientPorts.get(member),
                "https://127.0.0.1:" + peerPorts.get(member),
                cluster,
                "--initial-advertise-peer-urls=" + advertised(member),
                "--initial-cluster-state=" + state,
                "--peer-cert-file=" + temp.resolve("cert"),
                "--peer-key-file=" + temp.resolve("key"),
                "--peer-trusted-ca-file=" + temp.resolve("ca"),
                "--peer-client-cert-auth",
                // This makes a clean stop truncate the WAL.
                "--max-wals=1",
                // The check would require five quiet seconds first.
                "--strict-reconfig-check=false")));
  }

  private void put(int member, String key) {
    put(member, key, "v");
  }

  private void put(int member, String key, String value) {
    KVGrpc.newBlockingStub(channels.get(member))
        .withWaitForReady()
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build());
  }

  private void awaitWritable(int member) throws InterruptedException {
    Await.accepted(60, () -> put(member, "ready"));
  }

  /** Leaves two members running, and a third one added that has never started. */
  private void removeAndAddAgain() throws Exception {
    for (int i = 0; i < 3; i++) {
      start(i, "new");
    }
    for (int i = 0; i < 3; i++) {
      awaitWritable(i);
    }
    long removed = running.get(2).memberId();
    running.remove(2).close();
    awaitWritable(0);
    ClusterGrpc.ClusterBlockingStub cluster =
        ClusterGrpc.newBlockingStub(channels.get(0)).withDeadlineAfter(60, TimeUnit.SECONDS);
    cluster.memberRemove(MemberRemoveRequest.newBuilder().setID(removed).build());
    cluster.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(advertised(2)).build());
  }

  /** The proxy of etcd's test framework does this after 16 connections that it could not serve. */
  @Test
  void a_replaced_member_joins_and_votes_behind_a_proxy_that_forwards_nothing() throws Exception {
    removeAndAddAgain();
    forwarders.get(2).delayConnections(Duration.ofHours(1));
    start(2, "existing");
    running.get(2).serving().get(60, TimeUnit.SECONDS);
    running.remove(1).close();
    awaitWritable(0);
    awaitWritable(2);
  }

  @Test
  void a_replaced_member_gets_its_snapshot_through_slow_proxies() throws Exception {
    removeAndAddAgain();
    // More than the first two log files hold.
    for (int i = 0; i < 12; i++) {
      put(0, "large" + i, "x".repeat(200_000));
    }
    for (int i = 0; i < 2; i++) {
      running.remove(i).close();
      start(i, "new");
      awaitWritable(i);
    }
    forwarders.forEach(forwarder -> forwarder.delayConnections(Duration.ofMillis(1_500)));
    start(2, "existing");
    running.get(2).serving().get(60, TimeUnit.SECONDS);
    awaitWritable(2);
    URI metrics = URI.create("http://127.0.0.1:" + clientPorts.get(2) + "/metrics");
    try (InputStream text = metrics.toURL().openStream()) {
      assertThat(new String(text.readAllBytes(), UTF_8))
          .containsPattern("etcd_network_snapshot_receive_total_duration_seconds_count.* [1-9]");
    }
  }

  @Test
  void members_find_each_other_and_one_that_is_replaced_under_writes_in_seconds() throws Exception {
    for (int i = 0; i < 3; i++) {
      start(i, "new");
    }
    Instant began = Instant.now();
    for (int i = 0; i < 3; i++) {
      awaitWritable(i);
    }
    assertThat(Duration.between(began, Instant.now())).as("formed").isLessThan(FEW_SECONDS);

    AtomicBoolean done = new AtomicBoolean();
    Thread writer =
        Thread.ofVirtual()
            .start(() -> {
              for (int i = 0; !done.get(); i++) {
                put(0, "key" + i % 100);
              }
            });
    try {
      ClusterGrpc.ClusterBlockingStub cluster =
          ClusterGrpc.newBlockingStub(channels.get(0)).withDeadlineAfter(60, TimeUnit.SECONDS);
      cluster.memberRemove(
          MemberRemoveRequest.newBuilder().setID(running.get(2).memberId()).build());
      running.remove(2).close();
      cluster.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(advertised(2)).build());
      // Wait until the other members are trying to connect to it.
      TimeUnit.MILLISECONDS.sleep(500);
      Instant returned = Instant.now();
      start(2, "existing");
      awaitWritable(2);
      assertThat(Duration.between(returned, Instant.now()))
          .as("ready again")
          .isLessThan(FEW_SECONDS);
    } finally {
      done.set(true);
      writer.join();
    }
  }
}
