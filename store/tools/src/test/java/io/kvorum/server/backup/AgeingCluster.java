package io.kvorum.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.files.FaultyFileSystem;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MoveLeaderRequest;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.protocol.v1.DescribeResponse;
import io.kvorum.server.base.Await;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.duty.FastClock;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.RestartableMember;
import io.kvorum.server.runtime.Server;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Members in this process. Their duties follow a fast clock, and Raft follows the real one. */
final class AgeingCluster implements AutoCloseable {
  final List<Node> nodes;
  private final Path directory;
  private final FastClock clock;
  private final String[] flags;

  final class Node {
    final String name;
    final String url = LoneMember.freeUrl();
    private final String peerUrl = LoneMember.freeUrl();
    ManagedChannel channel;
    private Server server;

    Node(String name) {
      this.name = name;
    }

    private void start() throws Exception {
      String peers =
          nodes.stream().map(it -> it.name + "=" + it.peerUrl).collect(Collectors.joining(","));
      var given = MemberFlags.config(name, directory.resolve(name), url, peerUrl, peers, flags);
      // A small volume has small WAL files, so the WAL reaches its retention within days.
      var config =
          RestartableMember.onFiles(given, new FaultyFileSystem((_, _) -> {}).withSize(64 << 20));
      var current = new CurrentConfig(config, () -> new Parsed.Serve(config, List.of()));
      server = Server.start(current, Optional.empty(), clock);
      channel =
          NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
              .usePlaintext()
              .directExecutor()
              .build();
    }

    void stop() {
      channel.shutdownNow();
      server.close();
      server = null;
    }

    DescribeResponse describe() {
      return AdminGrpc.newBlockingStub(channel).describe(DescribeRequest.getDefaultInstance());
    }

    /** Returns the duties that fail repeatedly. One run may fail because of an election. */
    List<String> overdueDuties() {
      assertThat(server.failure()).isNotDone();
      MetricsText metrics = new MetricsText();
      server.duties().collect(metrics);
      return metrics
          .toString()
          .lines()
          .filter(line -> line.startsWith("kvorum_duty_overdue"))
          .filter(line ->
              Double.parseDouble(line.substring(line.indexOf(' '))) > TimeUnit.HOURS.toSeconds(6))
          .toList();
    }
  }

  AgeingCluster(Path directory, FastClock clock, int size, String... flags) {
    this.nodes = IntStream.range(0, size).mapToObj(i -> new Node("m" + i)).toList();
    this.directory = directory;
    this.clock = clock;
    this.flags = flags;
  }

  List<Node> running() {
    return nodes.stream().filter(node -> node.server != null).toList();
  }

  void start() throws Exception {
    startStopped();
    Await.until(
        "the history has an id",
        () -> {
          clock.advance(Duration.ofSeconds(1));
          return nodes.stream().noneMatch(node -> node.describe().getHistoryId().isEmpty());
        });
  }

  void startStopped() throws Exception {
    for (Node node : nodes) {
      if (node.server == null) {
        node.start();
      }
    }
    Await.until(
        "all members serve", () -> nodes.stream().allMatch(node -> node.server.serving().isDone()));
  }

  /** Makes this member the leader. */
  void elect(Node target) {
    long id = target.server.memberId();
    Await.until(
        target.name + " leads",
        () -> {
          Await.accepted(60, () -> running().forEach(node -> handOver(node, id)));
          return running().stream().allMatch(node -> node.describe().getLeader() == id);
        });
  }

  private static void handOver(Node node, long target) {
    if (node.describe().getLeader() == node.server.memberId()) {
      MaintenanceGrpc.newBlockingStub(node.channel)
          .withDeadlineAfter(30, TimeUnit.SECONDS)
          .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
    }
  }

  @Override
  public void close() {
    running().forEach(Node::stop);
  }
}
