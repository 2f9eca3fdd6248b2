package io.kvorum.raft.node;

import static io.kvorum.raft.node.TestCluster.voters;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.LostEntriesException;
import io.kvorum.raft.Message;
import io.kvorum.raft.node.TestCluster.Member;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The network thread and the Raft thread take turns at the core. A tick would hide a wake-up that
 * is lost between them, so these members tick once an hour.
 */
class NetworkRoundsTest {
  private static final long HOUR_MILLIS = 3_600_000;

  @TempDir Path directory;
  private TestCluster cluster;
  private Member leader;

  @BeforeEach
  void start() throws Exception {
    cluster = new TestCluster(directory, true);
    cluster.checkpointBytes = 4_000;
    cluster.logOptions = cluster.logOptions.withCacheBytes(200);
    cluster.driverOptions = DriverOptions.of(HOUR_MILLIS, 10 * HOUR_MILLIS);
    leader = cluster.add(1, voters(1, 2, 3));
    List.of(cluster.add(2, voters(1, 2, 3)), cluster.add(3, voters(1, 2, 3)))
        .forEach(Member::start);
    cluster.driverOptions = cluster.driverOptions.withInitialTicks(2 * TestCluster.ELECTION_TICKS);
    leader.start();
    assertThat(cluster.awaitLeader()).isSameAs(leader);
    leader.propose("first");
    cluster.awaitSame();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void noWriteOrReadWaitsForATick() throws Exception {
    for (int clients : new int[] {1, 2, 6}) {
      List<Callable<Void>> loads = new ArrayList<>();
      for (int client = 0; client < clients; client++) {
        String name = clients + "/" + client + "/";
        loads.add(() -> writeAndRead(name));
      }
      try (var threads = Executors.newFixedThreadPool(clients)) {
        for (var load : threads.invokeAll(loads)) {
          load.get();
        }
      }
    }
    assertThat(cluster.awaitSame()).hasSize(1 + 9 * 150);
  }

  private Void writeAndRead(String name) throws Exception {
    for (int i = 0; i < 150; i++) {
      cluster.member(1 + i % 3).propose(name + i);
      assertThat(cluster.member(1 + i / 3 % 3).read()).contains(name + i);
    }
    return null;
  }

  @Test
  void aFollowerCatchesUpFromTheLeadersDisk() throws Exception {
    cluster.isolate(3);
    for (int i = 0; i < 30; i++) {
      leader.propose("missed " + i);
    }
    cluster.heal();
    // A read on the leader sends the heartbeat that finds the follower again.
    leader.read();
    assertThat(cluster.member(3).read()).hasSize(31);
  }

  @Test
  void aLeaderReplicatesWhileItApplies() throws Exception {
    leader.hang.at(BlockingFailPoint.APPLY);
    for (int i = 0; i < 20; i++) {
      cluster.member(2).propose("write " + i);
      assertThat(cluster.member(3).read()).endsWith("write " + i);
    }
    assertThat(leader.machine.published()).containsExactly("first");

    leader.hang.release();
    assertThat(cluster.awaitSame()).endsWith("write 19");
  }

  @Test
  void aFailureOnTheNetworkThreadStopsTheMemberWithoutACheckpoint() throws Exception {
    Member follower = cluster.member(2);
    RaftDriver node = follower.node;
    long term = node.status().term();
    node.receive(
        new Message(Message.Type.HEARTBEAT, 1, 2, term, term, 0, 99, false, 0, 0, List.of(), null));

    assertThat(node.failure().get(30, SECONDS)).isInstanceOf(LostEntriesException.class);
    assertThat(node.propose(new byte[1])).isEqualTo(RaftNode.ProposeResult.STOPPED);
    follower.stop();
    assertThat(follower.store.durable.meta().index()).isZero();
  }
}
