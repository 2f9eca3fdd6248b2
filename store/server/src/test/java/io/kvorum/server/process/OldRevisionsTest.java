package io.kvorum.server.process;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client keeps its revisions and watches while clusters are made of old data. */
@Tag("integration")
class OldRevisionsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("balance");

  @TempDir Path temp;
  private final List<String> urls = Stream.generate(LoneMember::freeUrl).limit(3).toList();
  private final List<String> peers = Stream.generate(LoneMember::freeUrl).limit(3).toList();

  /** The revisions of the key that the client has seen, in any cluster. */
  private final List<Long> seen = new ArrayList<>();

  /** The second round starts from data that has itself skipped revisions a moment ago. */
  @Test
  void noWayOfCreatingAClusterFromOldDataUsesARevisionAgain() throws Exception {
    String source = "first";
    for (String round : List.of("a", "b")) {
      String backups = "--destination=" + temp.resolve(round + "-backups");
      String snapshot = temp.resolve(round + ".db").toString();
      try (var cluster = new Cluster(source, 3, 3)) {
        cluster.write();
        run("backup", backups);
      }
      Path saved = directory(source, 0);
      run("export", saved.toString(), snapshot);
      copy(saved, directory(round + "-forced1", 0));
      copy(saved, directory(round + "-forced2", 0));
      try (var cluster = new Cluster(source, 3, 3)) {
        cluster.write();
      }

      for (int time = 1; time <= 2; time++) {
        String token = "--force-new-cluster-token=" + round + time;
        try (var cluster =
            new Cluster(round + "-forced" + time, 3, 1, "--force-new-cluster", token)) {
          cluster.assertNew();
        }
      }
      for (int size : List.of(1, 3)) {
        try (var cluster = create(round + "-imported" + size, size, "import", snapshot)) {
          cluster.assertNew();
        }
      }
      for (int size : List.of(1, 3)) {
        source = round + "-restored" + size;
        try (var cluster = create(source, size, "restore", "--latest", backups)) {
          cluster.assertNew();
        }
      }
    }
  }

  @Test
  void aForcedPromotionPassesTheRevisionsOfARestoreThatItHasMissed() throws Exception {
    String backups = "--destination=" + temp.resolve("backups");
    LoneMember standby;
    try (var cluster = new Cluster("first", 1, 1)) {
      cluster.write();
      run("backup", backups);
      standby = LoneMember.starting(temp.resolve("standby"), "--standby-of=" + urls.getFirst());
      Await.until("the standby has the key", () -> hasKey(standby));
    }
    try (standby) {
      // The restored cluster has other URLs, so that the standby learns nothing of it.
      run("restore", "--latest", backups, "--data-dir=" + temp.resolve("restored"));
      try (var restored = new LoneMember(temp.resolve("restored"))) {
        assertNew(restored.channel);
      }
      CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", standby.url), "promote", "--force").output();

      assertNew(standby.channel);
    }
  }

  @Test
  void restartsAndAForcedStartOfTheOnlyVoterKeepTheRevisions() throws Exception {
    String snapshot = temp.resolve("first.db").toString();
    try (var cluster = new Cluster("first", 1, 1)) {
      cluster.write();
    }
    run("export", directory("first", 0).toString(), snapshot);
    try (var cluster = new Cluster("first", 1, 1, "--force-new-cluster")) {
      cluster.assertContinues();
    }
    try (var cluster = create("kept", 1, "import", snapshot, "--bump-revision=0")) {
      cluster.assertContinues();
    }
    try (var cluster = create("skipped", 1, "import", snapshot)) {
      cluster.assertNew();
    }
    try (var cluster = new Cluster("skipped", 1, 1)) {
      cluster.assertContinues();
    }
  }

  @Test
  void theBackupOfARestoredClusterClaimsNoRevisionOfTheOldOne() throws Exception {
    String backups = "--destination=" + temp.resolve("backups");
    try (var cluster = new Cluster("first", 1, 1)) {
      cluster.write();
      run("backup", backups);
    }
    try (var cluster = create("early", 1, "restore", backups, "--revision=" + seen.getFirst())) {
      cluster.assertNew();
      run("backup", backups);
    }

    try (var cluster = create("later", 1, "restore", backups, "--revision=" + seen.get(1))) {
      assertThat(read(cluster.channels.getFirst(), 0).getKvs(0).getModRevision())
          .isEqualTo(seen.get(1));
    }
  }

  private void assertNew(ManagedChannel channel) throws Exception {
    List<Long> old = List.copyOf(seen);
    write(channel);

    assertThat(seen.get(old.size())).isGreaterThan(old.getLast());
    for (long revision : old) {
      Compare same =
          Compare.newBuilder()
              .setKey(KEY)
              .setTarget(Compare.CompareTarget.MOD)
              .setModRevision(revision)
              .build();
      assertThat(kv(channel).txn(TxnRequest.newBuilder().addCompare(same).build()).getSucceeded())
          .isFalse();
      assertThat(watch(channel, revision + 1).getCompactRevision()).isGreaterThan(revision + 1);
    }
  }

  private void write(ManagedChannel channel) {
    for (int i = 0; i < 2; i++) {
      seen.add(
          kv(channel).put(PutRequest.newBuilder().setKey(KEY).build()).getHeader().getRevision());
    }
  }

  /** Returns the first response that has events or ends the watch. */
  private static WatchResponse watch(ManagedChannel channel, long from) throws Exception {
    var call = WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(30, SECONDS).watch();
    try {
      call.write(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(from))
              .build());
      WatchResponse response = call.read();
      return response.getCanceled() ? response : call.read();
    } finally {
      call.cancel("the test has its response", null);
    }
  }

  private static boolean hasKey(LoneMember standby) {
    try {
      return read(standby.channel, 0).getCount() == 1;
    } catch (StatusRuntimeException seeding) {
      return false;
    }
  }

  private static RangeResponse read(ManagedChannel channel, long revision) {
    return kv(channel).range(RangeRequest.newBuilder().setKey(KEY).setRevision(revision).build());
  }

  private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
    return KVGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(30, SECONDS);
  }

  private Cluster create(String name, int size, String... command) throws Exception {
    for (int i = 0; i < size; i++) {
      Stream<String> member =
          Stream.of(
              "--name=m" + i,
              "--data-dir=" + directory(name, i),
              "--initial-advertise-peer-urls=" + peers.get(i),
              "--initial-cluster=" + founders(size));
      run(Stream.concat(Stream.of(command), member).toArray(String[]::new));
    }
    return new Cluster(name, size, size);
  }

  private void run(String... arguments) throws Exception {
    CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", urls.getFirst()), arguments).output();
  }

  private Path directory(String cluster, int member) {
    return temp.resolve(cluster + "-m" + member);
  }

  private String founders(int size) {
    return IntStream.range(0, size)
        .mapToObj(i -> "m" + i + "=" + peers.get(i))
        .collect(Collectors.joining(","));
  }

  private static void copy(Path from, Path to) throws Exception {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private final class Cluster implements AutoCloseable {
    private final List<Server> servers = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    Cluster(String name, int size, int started, String... more) throws Exception {
      String[] flags =
          Stream.concat(
                  Stream.of("--election-timeout=500", "--heartbeat-interval=50"), Stream.of(more))
              .toArray(String[]::new);
      for (int i = 0; i < started; i++) {
        servers.add(
            Server.start(
                MemberFlags.config(
                    "m" + i,
                    directory(name, i),
                    urls.get(i),
                    peers.get(i),
                    founders(size),
                    flags)));
        int port = URI.create(urls.get(i)).getPort();
        channels.add(NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build());
      }
      for (Server server : servers) {
        server.serving().get(60, SECONDS);
      }
    }

    void write() {
      OldRevisionsTest.this.write(channels.getFirst());
    }

    void assertNew() throws Exception {
      OldRevisionsTest.this.assertNew(channels.getFirst());
      for (ManagedChannel channel : channels) {
        assertThat(read(channel, 0).getHeader().getRevision()).isEqualTo(seen.getLast());
      }
    }

    void assertContinues() {
      long last = seen.getLast();
      assertThat(read(channels.getFirst(), 0).getHeader().getRevision()).isEqualTo(last);
      assertThat(read(channels.getFirst(), last - 1).getKvs(0).getModRevision())
          .isEqualTo(last - 1);
    }

    @Override
    public void close() {
      channels.forEach(ManagedChannel::shutdownNow);
      servers.forEach(Server::close);
    }
  }
}
