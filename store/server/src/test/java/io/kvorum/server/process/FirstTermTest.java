package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.server.base.Await;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters that replace an old one under its id. Its term has risen since its data was saved. */
class FirstTermTest {
  @TempDir Path temp;
  private final String url = LoneMember.freeUrl();
  private final String peerUrl = LoneMember.freeUrl();
  private ResponseHeader old;

  @BeforeEach
  void runTheOldCluster() throws Exception {
    try (Server _ = start("old")) {
      header(url);
      run("backup", "--destination=" + temp.resolve("backups"));
    }
    run("export", temp.resolve("old").toString(), temp.resolve("old.db").toString());
    try (Stream<Path> files = Files.walk(temp.resolve("old"))) {
      for (Path file : files.toList()) {
        Files.copy(file, temp.resolve("copy").resolve(temp.resolve("old").relativize(file)));
      }
    }
    for (int restarts = 0; restarts < 3; restarts++) {
      try (Server _ = start("old")) {
        old = header(url);
      }
    }
  }

  @Test
  void eachImportBeginsAboveTheClusterBeforeIt() throws Exception {
    for (String directory : new String[] {"first", "second"}) {
      create(directory, "import", temp.resolve("old.db").toString());

      old = assertLater(directory);
    }
  }

  @Test
  void aRestoreBeginsAboveTheOldCluster() throws Exception {
    create("restored", "restore", "--latest", "--destination=" + temp.resolve("backups"));

    assertLater("restored");
  }

  @Test
  void aClusterThatIsForcedFromAnOldCopyBeginsAboveTheOldCluster() throws Exception {
    assertLater("copy", "--force-new-cluster");
  }

  @Test
  void aStandbyWithTheIdOfAnotherClusterBeginsAboveIt() throws Exception {
    try (LoneMember source = new LoneMember(temp.resolve("source"))) {
      assertLater("standby", "--standby-of=" + source.url);
    }
  }

  @Test
  void theMirrorBackToASourceWithTheSameIdWarnsOfItsTerm() throws Exception {
    String standby = LoneMember.freeUrl();
    ServerConfig config =
        MemberFlags.config(
            "m0",
            temp.resolve("standby"),
            standby,
            LoneMember.freeUrl(),
            "m0=" + peerUrl,
            "--initial-advertise-peer-urls=" + peerUrl,
            "--standby-of=" + url);
    Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", standby);
    try (Server _ = start("old");
        Server _ = Server.start(config, Optional.empty())) {
      assertThat(header(standby).getClusterId()).isEqualTo(old.getClusterId());
      CommandRun.of(environment, "promote").output();

      CommandRun mirror =
          CommandRun.of(
              environment, "mirror", "--exact", "--until-caught-up", "--destination=" + url);

      assertThat(mirror.error(0)).contains("a lower Raft term");
    }
  }

  @Test
  void anOrdinaryRestartAddsOneTerm() throws Exception {
    create("imported", "import", temp.resolve("old.db").toString());
    old = assertLater("imported");

    assertThat(assertLater("imported").getRaftTerm()).isEqualTo(old.getRaftTerm() + 1);
  }

  @Test
  void anImportedMemberThatStartsLateCausesNoElection() throws Exception {
    List<String> urls = Stream.generate(LoneMember::freeUrl).limit(3).toList();
    List<String> peers = Stream.generate(LoneMember::freeUrl).limit(3).toList();
    String cluster = "m0=%s,m1=%s,m2=%s".formatted(peers.toArray());
    List<ServerConfig> configs = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Path data = temp.resolve("m" + i);
      run(
          "import",
          temp.resolve("old.db").toString(),
          "--name=m" + i,
          "--data-dir=" + data,
          "--initial-advertise-peer-urls=" + peers.get(i),
          "--initial-cluster=" + cluster);
      configs.add(
          MemberFlags.config(
              "m" + i, data, urls.get(i), peers.get(i), cluster, "--election-timeout=5000"));
    }
    try (Server _ = Server.start(configs.get(0), Optional.empty());
        Server _ = Server.start(configs.get(1), Optional.empty())) {
      long term = header(urls.get(0)).getRaftTerm();
      assertThat(term).isGreaterThan(old.getRaftTerm());

      try (Server _ = Server.start(configs.get(2), Optional.empty())) {
        assertThat(header(urls.get(2)).getRaftTerm()).isEqualTo(term);
      }
    }
  }

  private ResponseHeader assertLater(String directory, String... flags) throws Exception {
    try (Server _ = start(directory, flags)) {
      ResponseHeader header = header(url);
      assertThat(header.getClusterId()).isEqualTo(old.getClusterId());
      assertThat(header.getRaftTerm()).isGreaterThan(old.getRaftTerm());
      return header;
    }
  }

  private void create(String directory, String... command) throws Exception {
    Stream<String> member =
        Stream.of(
            "--name=m0",
            "--data-dir=" + temp.resolve(directory),
            "--initial-advertise-peer-urls=" + peerUrl,
            "--initial-cluster=m0=" + peerUrl);
    run(Stream.concat(Stream.of(command), member).toArray(String[]::new));
  }

  private void run(String... arguments) throws Exception {
    CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", url), arguments).output();
  }

  private Server start(String directory, String... flags) throws Exception {
    return Server.start(
        MemberFlags.config("m0", temp.resolve(directory), url, peerUrl, "m0=" + peerUrl, flags),
        Optional.empty());
  }

  private static ResponseHeader header(String url) throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
            .usePlaintext()
            .build();
    ResponseHeader[] header = new ResponseHeader[1];
    try {
      Await.until(
          "the member serves a read",
          () -> {
            try {
              header[0] =
                  KVGrpc.newBlockingStub(channel)
                      .withWaitForReady()
                      .withDeadlineAfter(60, TimeUnit.SECONDS)
                      .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build())
                      .getHeader();
              return true;
            } catch (StatusRuntimeException seeding) {
              return false;
            }
          });
      return header[0];
    } finally {
      channel.shutdownNow();
    }
  }
}
