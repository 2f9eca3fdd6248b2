package io.kvorum.raft.node;

import static io.kvorum.raft.node.TestCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Stall;
import io.kvorum.raft.Stall.Operation;
import io.kvorum.raft.node.TestCluster.Member;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Running members whose fsync, checkpoint or apply does not return. */
@Tag("integration")
class StalledMemberTest {
  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void create() {
    cluster = new TestCluster(directory, true);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private Member settledLeader(int members) throws Exception {
    Member leader = cluster.start(members).awaitLeader();
    leader.propose("first");
    cluster.awaitSame();
    return leader;
  }

  private static void awaitStall(Member member, Operation operation, long millis)
      throws InterruptedException {
    await(
        "a stall of " + operation,
        () ->
            member
                .node
                .stall()
                .filter(stall -> stall.operation() == operation && stall.millis() >= millis)
                .isPresent());
  }

  private Member awaitSuccessor(Member former) throws InterruptedException {
    await("the leader steps down", () -> !former.isLeader());
    Member successor = cluster.awaitLeader();
    assertThat(successor).isNotSameAs(former);
    return successor;
  }

  private static void send(Member member, String command) {
    assertThat(member.node.propose(command.getBytes(UTF_8)))
        .isEqualTo(RaftNode.ProposeResult.ACCEPTED);
  }

  @Test
  void aLeaderWhoseFsyncHangsHandsOverAndCatchesUpLater() throws Exception {
    Member leader = settledLeader(3);
    Member follower = cluster.follower();
    leader.hang.at(BlockingFailPoint.FSYNC);
    follower.propose("during");

    Member successor = awaitSuccessor(leader);
    assertThat(leader.node.stall().map(Stall::operation)).contains(Operation.WAL_SYNC);
    successor.propose("after");

    leader.hang.release();
    assertThat(cluster.awaitSame()).containsExactly("first", "during", "after");
    await("the stall ends", () -> leader.node.stall().isEmpty());
  }

  @Test
  void aMemberWithAFullWalQueueStillHandsOverAndForwards() throws Exception {
    Member leader = settledLeader(3);
    Member follower = cluster.follower();
    leader.hang.at(BlockingFailPoint.FSYNC);
    for (int i = 0; i < LogStage.IN_FLIGHT_MAX + 100; i++) {
      follower.propose("write " + i);
    }

    Member successor = awaitSuccessor(leader);
    CompletableFuture<Long> forwarded = successor.machine.await("forwarded");
    send(leader, "forwarded");
    assertThat(forwarded.get(30, TimeUnit.SECONDS)).isPositive();

    leader.hang.release();
    assertThat(cluster.awaitSame()).endsWith("forwarded");
  }

  @Test
  void leadershipStaysWhenAllDisksHang() throws Exception {
    Member leader = settledLeader(3);
    long term = leader.node.status().term();
    cluster.members.values().forEach(member -> member.hang.at(BlockingFailPoint.FSYNC));
    send(leader, "during");
    awaitStall(leader, Operation.WAL_SYNC, 1_200);

    // The followers recover first, but they have just been as slow as the leader.
    cluster.members.values().stream().filter(m -> m != leader).forEach(m -> m.hang.release());
    awaitStall(leader, Operation.WAL_SYNC, 2_000);
    leader.hang.release();

    leader.propose("after");
    assertThat(cluster.awaitLeader().node.status().term()).isEqualTo(term);
  }

  @Test
  void aSoleVoterReportsItsHungFsyncAndStillReads() throws Exception {
    Member only = settledLeader(1);
    only.hang.at(BlockingFailPoint.FSYNC);
    send(only, "during");
    awaitStall(only, Operation.WAL_SYNC, 0);
    assertThat(only.read()).containsExactly("first");

    only.hang.release();
    only.propose("after");
    assertThat(only.read()).containsExactly("first", "during", "after");
  }

  @Test
  void aLongApplyCausesNoElectionAndOneThatNeverReturnsDoes() throws Exception {
    Member leader = settledLeader(3);
    Member follower = cluster.follower();
    long term = leader.node.status().term();
    leader.hang.at(BlockingFailPoint.APPLY);
    follower.propose("long");

    for (int i = 0; i < 20; i++) {
      follower.propose("write " + i);
      assertThat(follower.read()).endsWith("write " + i);
    }
    assertThat(confirmLeader(leader).get(30, TimeUnit.SECONDS)).isTrue();
    await("a change of the term", () -> follower.node.status().term() != term);
    assertThat(leader.node.stall().map(Stall::operation))
        .as("no election before the limit of five election timeouts")
        .contains(Operation.APPLY);

    Member successor = awaitSuccessor(leader);
    assertThat(successor.node.status().term()).as("one election, by transfer").isEqualTo(term + 1);
    await("the state machine hears of it", () -> !leader.machine.leadership.isLeader());
    leader.hang.release();
    List<String> all = cluster.awaitSame();
    assertThat(all).startsWith("first", "long").endsWith("write 19");
  }

  @Test
  void aLeaderWhoseCheckpointHangsHandsOver() throws Exception {
    cluster.checkpointBytes = 1_000;
    Member leader = settledLeader(3);
    leader.hang.at(BlockingFailPoint.CHECKPOINT);
    leader.propose("x".repeat(1_000));

    awaitSuccessor(leader).propose("after");
    assertThat(leader.node.stall().map(Stall::operation)).contains(Operation.CHECKPOINT);
    leader.hang.release();
    assertThat(cluster.awaitSame()).endsWith("after");
  }

  private static CompletableFuture<Boolean> confirmLeader(Member member) {
    CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
    member.node.readIndex(
        new ReadCallback() {
          @Override
          public boolean awaitsApply() {
            return false;
          }

          @Override
          public void ready() {
            confirmed.complete(true);
          }

          @Override
          public void failed(Failure reason) {
            confirmed.complete(false);
          }
        });
    return confirmed;
  }
}
