package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Volumes are snapshotted while the cluster runs, and restored later. */
class RestoredMajorityTest {
  private static final List<Long> IDS = List.of(1L, 2L, 3L);
  private final ScriptCluster cluster = new ScriptCluster(Rules.RAFT);

  private void pass(int ticks) {
    for (int i = 0; i < ticks; i++) {
      IDS.forEach(id -> cluster.node(id).core.tick());
      cluster.stabilize();
    }
  }

  @Test
  void aRolledBackMemberDoesNotCommitAnEntryThatWasOverwritten() {
    Membership voters = new Membership(new TreeSet<>(IDS), new TreeSet<>());
    IDS.forEach(id -> cluster.add(id, voters, 16, 200));
    cluster.elect(1, List.of(2L, 3L));
    pass(3);
    TestMember member = cluster.node(1);
    cluster.isolate(List.of(1L));
    member.core.propose(List.of(new byte[] {1}), 0);
    pass(1);
    MemoryLog earlyLog = member.durable.copy();
    HardState earlyState = member.hardState;
    pass(50);
    cluster.heal();
    pass(3);
    assertThat(member.durable.lastIndex()).isEqualTo(earlyLog.lastIndex());

    cluster.crash(1, -1);
    member.durable = earlyLog;
    member.hardState = earlyState;
    cluster.restart(1);

    assertThatThrownBy(() -> pass(3)).hasMessageContaining("has acknowledged entry 2");
  }

  @Test
  void aMemberThatIsAheadOfTheNewLeaderStopsInsteadOfDiverging() {
    restoreWithTheFirstMemberAhead();

    cluster.elect(2, List.of(3L));

    assertThatThrownBy(() -> pass(3))
        .hasMessageStartingWith(
            "data is damaged; replace this member: it has committed entry 2 of term 1");
  }

  @Test
  void theMemberThatIsAheadLeadsAlthoughAnotherCampaignsFirstAndHearsFromItLast() {
    restoreWithTheFirstMemberAhead();
    IDS.forEach(id -> cluster.node(id).core.compareWithLeaders());

    tick(2, 10);
    for (int round = 0; round < 2; round++) {
      cluster.move(2, 3, true);
      cluster.run(3);
      cluster.move(3, 2, true);
      tick(2, 1);
    }
    cluster.stabilize();
    pass(13);

    assertThat(cluster.node(1).core.status().isLeader()).isTrue();
    assertThat(IDS).allMatch(id -> cluster.node(id).durable.get(2).data().length == 1);
  }

  @Test
  void theMemberThatIsAheadIsHeardAlthoughTheOthersHaveALaterTerm() {
    restoreWithTheFirstMemberAhead();
    for (long id : List.of(2L, 3L)) {
      cluster.node(id).hardState = new HardState(2, id, 1);
      cluster.restart(id);
    }
    assertThatTheSecondMemberGivesWay();
  }

  @Test
  void aLongerLogGivesWayToACommittedEntryOfALaterTerm() {
    restoreWithTheFirstMemberAhead();
    cluster.node(1).durable = cluster.node(2).durable.copy();
    cluster.node(1).durable.append(List.of(entry(2, 2)));
    cluster.node(2).durable.append(List.of(entry(1, 2), entry(1, 3)));
    for (long id : IDS) {
      cluster.node(id).hardState = new HardState(2, 1, id == 1 ? 2 : 1);
      cluster.restart(id);
    }
    assertThatTheSecondMemberGivesWay();
  }

  private static Entry entry(long term, long index) {
    return new Entry(term, index, EntryType.NORMAL, 1, new byte[] {1});
  }

  private void assertThatTheSecondMemberGivesWay() {
    cluster.node(2).core.compareWithLeaders();
    tick(2, 10);
    cluster.stabilize();
    tick(2, 3);
    cluster.stabilize();
    assertThat(cluster.node(2).core.status().isLeader()).isFalse();
  }

  @Test
  void aMemberThatIsAheadAndNeverCampaignsIsNotOutvotedEvenAfterItHasStopped() {
    restoreWithTheFirstMemberAhead();
    cluster.node(2).core.compareWithLeaders();

    for (int election = 1; election <= 20; election++) {
      if (election == 10) {
        cluster.isolate(List.of(1L));
      }
      tick(2, 10);
      cluster.stabilize();
      tick(3, election < 10 ? 0 : 10);
      cluster.stabilize();
      assertThat(IDS).noneMatch(id -> cluster.node(id).core.status().isLeader());
    }

    assertThat(cluster.node(3).core.repairStatus().missingCommit()).isEqualTo(new EntryId(2, 1));
  }

  @Test
  void aVoterThatIsDownDelaysTheFirstElectionByAThirdOfATimeout() {
    restoreWithTheFirstMemberAhead();
    cluster.node(2).core.compareWithLeaders();
    cluster.isolate(List.of(1L));

    tick(2, 10);
    cluster.stabilize();
    tick(2, 3);
    cluster.stabilize();

    assertThat(cluster.node(2).core.status().isLeader()).isTrue();
  }

  private void tick(long id, int ticks) {
    for (int i = 0; i < ticks; i++) {
      cluster.node(id).core.tick();
      cluster.run(id);
    }
  }

  private void restoreWithTheFirstMemberAhead() {
    Membership voters = new Membership(new TreeSet<>(IDS), new TreeSet<>());
    IDS.forEach(id -> cluster.add(id, voters, 16, 200));
    cluster.elect(1, List.of(2L, 3L));
    pass(3);
    MemoryLog earlyLog = cluster.node(2).durable.copy();
    HardState earlyState = cluster.node(2).hardState;
    cluster.node(1).core.propose(List.of(new byte[] {1}), 0);
    pass(3);
    for (long id : IDS) {
      TestMember member = cluster.node(id);
      cluster.crash(id, -1);
      member.durable = id == 1 ? member.durable : earlyLog.copy();
      member.hardState = id == 1 ? new HardState(1, 1, member.durable.lastIndex()) : earlyState;
      cluster.restart(id);
    }
  }
}
