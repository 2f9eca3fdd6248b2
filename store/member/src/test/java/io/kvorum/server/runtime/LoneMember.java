package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.FreePorts;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A member in this process, ready when it is there: a cluster of its own, or one of a pair. */
public final class LoneMember implements AutoCloseable {
  public final String url;
  public final ManagedChannel channel;
  final Server server;

  public LoneMember(Path directory, String... more) throws Exception {
    this(directory, "m0", Map.of("m0", freeUrl()), more);
    awaitReady();
  }

  /** A cluster of its own that may not serve keys yet, such as a new standby. */
  public static LoneMember starting(Path directory, String... more) throws Exception {
    return new LoneMember(directory, "m0", Map.of("m0", freeUrl()), more);
  }

  /** Two members of one cluster, ready when both answer; the options are the first one's. */
  public static List<LoneMember> pair(Path directory, String... more) throws Exception {
    Map<String, String> peers = Map.of("m0", freeUrl(), "m1", freeUrl());
    // Long enough that a busy machine does not change the leader in the middle of a test.
    String[] patient = Stream.concat(Stream.of("--election-timeout=5000"), Stream.of(more)).toArray(String[]::new);
    LoneMember first = new LoneMember(directory.resolve("m0"), "m0", peers, patient);
    LoneMember second = new LoneMember(directory.resolve("m1"), "m1", peers, "--election-timeout=5000");
    first.awaitReady();
    second.awaitReady();
    return List.of(first, second);
  }

  /** Three members of one cluster, ready when all answer. */
  public static List<LoneMember> three(Path directory, String... more) throws Exception {
    Map<String, String> peers = Map.of("m0", freeUrl(), "m1", freeUrl(), "m2", freeUrl());
    List<LoneMember> members = new ArrayList<>();
    for (String name : List.of("m0", "m1", "m2")) {
      members.add(new LoneMember(directory.resolve(name), name, peers, more));
    }
    for (LoneMember member : members) {
      member.awaitReady();
    }
    return members;
  }

  /**
   * Three members of one cluster, ready when all answer. The last one is reached by the others through a forwarder, and never calls an election by itself in the time of a test.
   *
   * @param peerPort where the forwarder leads to
   */
  public static List<LoneMember> threeWithOneBehind(SilentProxy forwarder, int peerPort, Path directory) throws Exception {
    Map<String, String> peers = Map.of("m0", freeUrl(), "m1", freeUrl(), "m2", "http://127.0.0.1:" + forwarder.port());
    List<LoneMember> members =
        List.of(
            new LoneMember(directory.resolve("m0"), "m0", peers),
            new LoneMember(directory.resolve("m1"), "m1", peers),
            new LoneMember(directory.resolve("m2"), "m2", peers, "--listen-peer-urls=http://127.0.0.1:" + peerPort, "--election-timeout=20000"));
    for (LoneMember member : members) {
      member.awaitReady();
    }
    return members;
  }

  public static String freeUrl() {
    return "http://127.0.0.1:" + FreePorts.one();
  }

  private LoneMember(Path directory, String name, Map<String, String> peers, String... more) throws Exception {
    url = freeUrl();
    String peerUrl = peers.get(name);
    String cluster = peers.entrySet().stream().map(peer -> peer.getKey() + "=" + peer.getValue()).collect(Collectors.joining(","));
    String[] flags = Stream.concat(Stream.of("--election-timeout=500", "--heartbeat-interval=50"), Stream.of(more)).toArray(String[]::new);
    server = Server.start(MemberFlags.config(name, directory, url, peerUrl, cluster, flags));
    channel = NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort()).usePlaintext().build();
  }

  private void awaitReady() {
    try {
      KVGrpc.newBlockingStub(channel)
          .withWaitForReady()
          .withDeadlineAfter(30, TimeUnit.SECONDS)
          .range(RangeRequest.newBuilder().setKey(com.google.protobuf.ByteString.copyFromUtf8("ready")).build());
    } catch (StatusRuntimeException refused) {
      // With users the refusal shows that it answers.
      assertThat(refused.getStatus().getDescription()).isEqualTo("etcdserver: user name is empty");
    }
  }

  /** Until the cluster, which begins with the first, has come to the feature level that it enters by itself. */
  public void awaitFeatureLevel() throws InterruptedException {
    AdminGrpc.AdminBlockingStub admin = AdminGrpc.newBlockingStub(channel);
    Await.until("the feature level rises in time", 30, () -> admin.describe(DescribeRequest.getDefaultInstance()).getFeatureLevel() >= FeatureLevel.PUT_WITH_LEASE);
  }

  @Override
  public void close() throws Exception {
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    server.close();
  }
}
