package io.kvorum.raft.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Membership;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three cores, of which member 1 leads in term 1. An election timeout is ten ticks. */
class StepDownTest {
  private static final List<Long> IDS = List.of(1L, 2L, 3L);

  private final ScriptCluster cluster = new ScriptCluster(Rules.RAFT);

  @BeforeEach
  void create() {
    Membership voters = new Membership(new TreeSet<>(IDS), new TreeSet<>());
    IDS.forEach(id -> cluster.add(id, voters, 16, 200));
  }

  private void elect() {
    cluster.elect(1, List.of(2L, 3L));
    pass(3);
  }

  private void pass(int ticks) {
    for (int i = 0; i < ticks; i++) {
      IDS.forEach(id -> cluster.node(id).core.tick());
      cluster.stabilize();
    }
  }

  private void hangWal(long id) {
    cluster.node(id).diskHeld = true;
    cluster.node(id).core.health(Health.WAL_STALLED);
  }

  private RaftStatus status(long id) {
    return cluster.node(id).core.status();
  }

  private void assertLeads(long id, long term) {
    assertThat(status(id).role()).isEqualTo(Role.LEADER);
    assertThat(status(id).term()).isEqualTo(term);
  }

  @Test
  void aStalledLeaderChoosesTheHealthyFollower() {
    elect();
    cluster.node(2).core.health(Health.SLOW);
    pass(1);
    cluster.node(1).core.health(Health.APPLY_STALLED);
    pass(1);
    assertLeads(3, 2);
  }

  @Test
  void aPlannedTransferPrefersTheHealthyFollower() {
    elect();
    cluster.node(2).core.health(Health.SLOW);
    pass(1);
    cluster.node(1).core.transferLeadership(0);
    cluster.stabilize();
    assertLeads(3, 2);
  }

  @Test
  void aStalledLeaderStaysIfAllFollowersAreSlow() {
    elect();
    cluster.node(2).core.health(Health.SLOW);
    cluster.node(3).core.health(Health.APPLY_STALLED);
    pass(1);
    cluster.node(1).core.health(Health.APPLY_STALLED);
    pass(50);
    assertLeads(1, 1);
  }

  @Test
  void aLeaderWithAHungWalStaysIfAnElectionWouldNeedItsVote() {
    elect();
    cluster.isolate(List.of(3L));
    pass(10);
    hangWal(1);
    pass(50);
    assertLeads(1, 1);

    cluster.heal();
    pass(3);
    assertThat(status(1).leader()).isIn(2L, 3L);
  }

  @Test
  void aLeaderThatCannotReadItsWalStaysIfTheOnlyOtherVoterNeedsThoseEntries() {
    elect();
    cluster.isolate(List.of(3L));
    cluster.node(1).core.propose(List.of("missed".getBytes(UTF_8)), 0);
    pass(3);
    cluster.node(1).view.inMemory = 0;
    cluster.heal();
    cluster.isolate(List.of(2L));
    pass(10);
    cluster.node(1).core.health(Health.APPLY_STALLED);
    pass(50);
    assertLeads(1, 1);

    cluster.heal();
    pass(3);
    assertLeads(2, 2);
  }

  @Test
  void aLeaderThatCannotStoreTheFirstEntryOfItsTermStepsDownAndIsNotElectedAgain() {
    for (int i = 0; i < 10; i++) {
      cluster.node(1).core.tick();
    }
    while (!status(1).isLeader()) {
      IDS.forEach(cluster::run);
      cluster.move(0, 0, true);
    }
    hangWal(1);
    pass(40);
    assertThat(status(1).leader()).isIn(2L, 3L);
    assertLeads(status(1).leader(), 2);
  }

  @Test
  void aLeaderStepsDownWhenItsTransferTimesOut() {
    elect();
    // The followers' disks have just hung too, and they do not know it yet.
    cluster.node(2).diskHeld = true;
    cluster.node(3).diskHeld = true;
    cluster.node(1).core.propose(List.of("x".getBytes(UTF_8)), 0);
    hangWal(1);
    pass(10);
    assertThat(status(1).transferee()).isNotZero();
    pass(1);
    assertThat(status(1).role()).isEqualTo(Role.FOLLOWER);
  }

  @Test
  void aFollowerWithAHungWalDoesNotDisturbTheLeader() {
    elect();
    hangWal(2);
    cluster.node(1).core.transferLeadership(2);
    pass(30);
    assertLeads(1, 1);

    cluster.isolate(List.of(2L));
    pass(30);
    assertThat(status(2).role()).isEqualTo(Role.FOLLOWER);
    assertThat(status(2).leader()).isZero();
  }

  @Test
  void aFollowerWhoseApplyHasStalledLetsTheOthersCampaignFirst() {
    elect();
    // With equal logs the higher id would win.
    cluster.node(3).core.health(Health.APPLY_STALLED);
    cluster.isolate(List.of(1L));
    pass(15);
    assertLeads(2, 2);
  }
}
