package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.base.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The members 0 and 1 go back to an earlier time, and member 2 keeps its later writes. */
class DivergedMemberIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("owner");
  private static final int AHEAD = 2;

  /** With a later term, the member would depose the leader at its first start, and could win. */
  private static final String[] NO_CAMPAIGN = {
    "--election-timeout=50000", "--initial-election-tick-advance=false"
  };

  @TempDir Path temp;

  @Test
  void theMemberStaysOutAtEveryStartAndReturnsWhenTheMistakeIsUndone() throws Exception {
    try (Processes cluster = new Processes(temp, 3)) {
      rollBack(cluster);
      String explanation = startAndAwaitStop(cluster, NO_CAMPAIGN);
      // The leader's log passes that of the member, with entries that make a probe large.
      for (int i = 0; i < 60; i++) {
        put(cluster, 0, "bob".repeat(400));
      }
      assertThat(startAndAwaitStop(cluster)).isEqualTo(explanation);

      // Without the leader, the member is no partner for the remaining one.
      cluster.kill(cluster.awaitLeader());
      assertThat(startAndAwaitStop(cluster)).isEqualTo(explanation);

      cluster.killAll();
      cluster.start(AHEAD);
      cluster.awaitLine(AHEAD, "serves nothing until a quorum has them");
      for (int member = 0; member < AHEAD; member++) {
        FileTrees.delete(cluster.dataDirectory(member));
        Files.move(temp.resolve("newest" + member), cluster.dataDirectory(member));
        cluster.start(member);
      }
      assertThat(get(cluster, AHEAD)).isEqualTo("alice39");
      assertThat(cluster.dataDirectory(AHEAD).resolve("member/diverged")).doesNotExist();
    }
  }

  @Test
  void aForcedStartKeepsTheWritesOfTheMember() throws Exception {
    try (Processes cluster = new Processes(temp, 3)) {
      rollBack(cluster);
      // The leader probably uses the member's term again, and now has more entries of it too.
      for (int i = 0; i < 60; i++) {
        put(cluster, 0, "bob");
      }
      startAndAwaitStop(cluster, NO_CAMPAIGN);
      cluster.killAll();

      cluster.start(AHEAD, "--force-new-cluster");
      assertThat(get(cluster, AHEAD)).isEqualTo("alice39");
      cluster.kill(AHEAD);
      cluster.start(AHEAD);
      assertThat(get(cluster, AHEAD)).isEqualTo("alice39");
    }
  }

  private void rollBack(Processes cluster) throws Exception {
    cluster.startAll();
    for (int member = 0; member <= AHEAD; member++) {
      cluster.awaitReady(member);
    }
    put(cluster, 0, "nobody");
    cluster.killAll();
    for (int member = 0; member < AHEAD; member++) {
      copy(cluster.dataDirectory(member), temp.resolve("snapshot" + member));
    }
    cluster.startAll();
    for (int i = 0; i < 40; i++) {
      put(cluster, AHEAD, "alice" + i);
    }
    cluster.killAll();
    for (int member = 0; member < AHEAD; member++) {
      Files.move(cluster.dataDirectory(member), temp.resolve("newest" + member));
      Files.move(temp.resolve("snapshot" + member), cluster.dataDirectory(member));
      cluster.start(member);
    }
    put(cluster, 0, "bob");
  }

  private static String startAndAwaitStop(Processes cluster, String... flags) throws Exception {
    Process process = cluster.start(AHEAD, flags);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).as("the member stops").isTrue();
    cluster.kill(AHEAD);
    String log = Files.readString(cluster.log(AHEAD));
    assertThat(log).doesNotContain("ready to serve client requests", "need no quorum");
    String last = log.lines().filter(line -> line.contains("data-state")).findFirst().orElse(log);
    assertThat(last).contains("restored to an earlier time", "\"data-state\":\"diverged\"");
    return last.substring(last.indexOf("data is damaged"));
  }

  private static void put(Processes cluster, int member, String value) throws Exception {
    cluster.awaitReady(member);
    cluster.channel(member).resetConnectBackoff();
    PutRequest.Builder put = PutRequest.newBuilder().setKey(KEY);
    cluster.kv(member).put(put.setValue(ByteString.copyFromUtf8(value)).build());
  }

  private static String get(Processes cluster, int member) throws Exception {
    cluster.awaitReady(member);
    cluster.channel(member).resetConnectBackoff();
    RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
    return cluster.kv(member).range(request).getKvs(0).getValue().toStringUtf8();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
