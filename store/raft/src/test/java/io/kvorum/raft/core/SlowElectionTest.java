package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What candidates and leaders may do before a disk has finished. An election timeout is ten ticks.
 */
class SlowElectionTest {
  private final ScriptCluster cluster = new ScriptCluster(Rules.RAFT);

  @BeforeEach
  void create() {
    var ids = new TreeSet<>(List.of(1L, 2L, 3L));
    ids.forEach(id -> cluster.add(id, new Membership(ids, new TreeSet<>()), 16, 2_000));
  }

  private void pass(int ticks, long... ids) {
    for (int i = 0; i < ticks; i++) {
      for (long id : ids) {
        cluster.node(id).core.tick();
      }
      cluster.stabilize();
    }
  }

  private RaftStatus status(long id) {
    return cluster.node(id).core.status();
  }

  @Test
  void votersWriteInParallelButTheCandidateLeadsOnlyWithADurableVote() {
    cluster.node(1).diskHeld = true;
    pass(100, 1);
    assertThat(cluster.node(2).hardState.vote()).isEqualTo(1);
    assertThat(cluster.node(3).hardState.vote()).isEqualTo(1);
    assertThat(status(1).role()).isEqualTo(Role.CANDIDATE);

    cluster.node(1).sync();
    cluster.stabilize();
    assertThat(status(1).term()).isEqualTo(1);
    assertThat(status(2).commit()).as("the first entry needs only a quorum's disks").isEqualTo(1);
  }

  @Test
  void aCandidateAsksForNoVoteWithEntriesThatACrashWouldLose() {
    pass(10, 1);
    cluster.node(2).diskHeld = true;
    cluster.node(1).core.propose(List.of(new byte[1]), 0);
    cluster.stabilize();
    cluster.crash(1, -1);
    cluster.node(3).core.health(Health.APPLY_STALLED);
    cluster.node(3).core.leaderLost(1);
    pass(10, 2);
    assertThat(status(2).role()).isEqualTo(Role.CANDIDATE);
    assertThat(status(3).term()).isEqualTo(1);

    cluster.node(2).diskHeld = false;
    cluster.stabilize();
    assertThat(status(3).leader()).isEqualTo(2);
  }

  @Test
  void aSlowVoterDisturbsNothingAndItsLateVoteCounts() {
    cluster.crash(3, -1);
    cluster.node(2).diskHeld = true;
    pass(10, 1);
    pass(1_000, 1, 2);
    cluster.node(2).diskHeld = false;
    cluster.stabilize();
    assertThat(status(2).leader()).isEqualTo(1);
    assertThat(status(2).term()).isEqualTo(1);
  }

  @Test
  void aCandidateWhoseDiskHangsIsReplacedAfterOneTimeout() {
    cluster.node(1).diskHeld = true;
    pass(10, 1);
    pass(10, 1, 2, 3);
    assertThat(status(1).leader()).isIn(2L, 3L);
  }

  /** The followers do not tick, as if their election timeout were much longer. */
  @Test
  void aLeaderThatHasSteppedDownNeedNotWaitForTheTimeoutsOfItsFollowers() {
    pass(10, 1);
    cluster.isolate(List.of(1L));
    pass(20, 1);
    assertThat(status(1).isLeader()).isFalse();
    assertThat(status(2).leader()).isEqualTo(1);

    cluster.heal();
    pass(20, 1);
    assertThat(status(1).isLeader()).isTrue();
    assertThat(status(2).term()).isEqualTo(2);
  }

  @Test
  void aLargeProbeAtTheStartOfTheLogIsRepeatedWithOnlyItsFirstEntry() {
    cluster.isolate(List.of(3L));
    pass(10, 1);
    cluster.node(1).core.propose(List.of(new byte[1_000]), 0);
    cluster.heal();
    cluster.node(3).diskHeld = true;
    pass(1, 1);
    cluster.crash(3, -1);
    cluster.restart(3);
    pass(5, 1);
    assertThat(status(3).lastIndex()).isEqualTo(1);

    cluster.node(3).diskHeld = false;
    cluster.stabilize();
    assertThat(status(3).applied()).isEqualTo(2);
  }

  @Test
  void failedElectionsBackOffWithABoundUntilThereIsALeader() {
    List<Integer> ranges = new ArrayList<>();
    var roles =
        new Roles(
            HardState.EMPTY,
            10,
            range -> {
              ranges.add(range);
              return 0;
            },
            Rules.RAFT,
            () -> {});
    for (int i = 0; i < 6; i++) {
      roles.becomeCandidate(1, 0);
    }
    roles.becomeFollower(roles.term(), 2);
    assertThat(ranges).containsExactly(10, 10, 10, 20, 40, 80, 80, 10);
  }
}
