package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.Role;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Elections among members that know that they have lost the end of their log. */
class LostEndElectionTest {
  private static final List<Long> IDS = List.of(1L, 2L, 3L);
  private static final int LAST = 5;
  private final ScriptCluster cluster = new ScriptCluster(Rules.RAFT);

  private void pass(int ticks) {
    for (int i = 0; i < ticks; i++) {
      IDS.forEach(id -> cluster.node(id).core.tick());
      cluster.stabilize();
    }
  }

  private void start(List<Long> voters, List<Long> learners) {
    Membership membership = new Membership(new TreeSet<>(voters), new TreeSet<>(learners));
    IDS.forEach(id -> cluster.add(id, membership, 16, 200));
    pass(50);
    while (leaders().getFirst().durable.lastIndex() < LAST) {
      leaders().getFirst().core.propose(List.of(new byte[] {1}), 0);
      pass(2);
    }
  }

  /** Restarts each member with the entries up to its index, as its WAL would. */
  private void keep(long... lastIndexes) {
    for (long id : IDS) {
      TestMember member = cluster.node(id);
      long kept = lastIndexes[(int) id - 1];
      cluster.crash(id, -1);
      if (kept < LAST) {
        member.durable.loseAfter(kept);
        member.hardState = new HardState(member.hardState.term() + id, 0, kept);
      }
      cluster.restart(id);
    }
  }

  private List<ScriptCluster.Node> leaders() {
    return IDS.stream()
        .map(cluster::node)
        .filter(member -> member.core.status().role() == Role.LEADER)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"5,2,3", "4,2,3", "2,4,3", "3,3,2", "2,2,2"})
  void aMajorityInDoubtElectsTheLongestLogOnlyWhenAllVotersRun(
      long first, long second, long third) {
    start(IDS, List.of());
    keep(first, second, third);
    long longest = Math.max(first, Math.max(second, third));
    for (long absent : IDS) {
      cluster.heal();
      cluster.isolate(List.of(absent));
      pass(60);
      assertThat(leaders()).isEmpty();
    }

    cluster.heal();
    pass(60);

    assertThat(leaders()).hasSize(1);
    for (long id : IDS) {
      MemoryLog log = cluster.node(id).durable;
      assertThat(log.term(longest)).isEqualTo(1);
      assertThat(log.lastIndex()).isEqualTo(longest + 1);
      assertThat(log.lostTerm()).isZero();
    }
  }

  @Test
  void theVotersAreNotAllWhileTheCandidateHasAChangeThatMayBeCommitted() {
    start(List.of(1L, 2L), List.of(3L));
    byte[] promotion = new MembershipChange(MembershipChange.Kind.PROMOTE, 3, new byte[0]).encode();
    keep(LAST, 2, LAST);
    TestMember first = cluster.node(1);
    cluster.crash(1, -1);
    cluster.isolate(List.of(3L));
    first.durable.append(List.of(new Entry(1, LAST + 1, EntryType.MEMBERSHIP, 0, promotion)));
    cluster.restart(1);
    pass(100);
    assertThat(leaders()).isEmpty();

    cluster.heal();
    pass(100);
    assertThat(leaders()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"ADD_LEARNER,4", "REMOVE,3", "UPDATE,2"})
  void aPendingChangeThatAddsNoVoterHoldsUpNoElection(MembershipChange.Kind kind, long id) {
    start(List.of(1L, 2L), List.of(3L));
    keep(LAST, 2, LAST);
    cluster.isolate(List.of(3L));
    appendChange(1, kind, id);
    pass(100);
    assertThat(leaders()).containsExactly(cluster.node(1));
  }

  private void appendChange(long member, MembershipChange.Kind kind, long id) {
    byte[] change = new MembershipChange(kind, id, new byte[0]).encode();
    Entry entry = new Entry(1, LAST + 1, EntryType.MEMBERSHIP, 0, change);
    cluster.node(member).durable.append(List.of(entry));
    cluster.restart(member);
  }

  /** The member's files know that this entry of the first term is committed. */
  private void remember(long member, long index) {
    MemoryLog log = cluster.node(member).durable;
    log.distrust(log.lostTerm(), new EntryId(index, 1));
    cluster.restart(member);
  }

  @Test
  void aMajorityThatHasLostAPromotionElectsOnlyThePromotedMember() {
    start(List.of(1L, 2L), List.of(3L));
    keep(2, 2, LAST);
    appendChange(3, MembershipChange.Kind.PROMOTE, 3);
    cluster.isolate(List.of(3L));
    pass(100);
    assertThat(leaders()).isEmpty();

    remember(1, LAST + 1);
    cluster.heal();
    pass(100);
    assertThat(leaders()).containsExactly(cluster.node(3));
  }

  @Test
  void allMembersWaitForAnEntryThatOneKnowsToBeCommitted() {
    start(List.of(1L, 2L), List.of(3L));
    keep(2, 3, 4);
    remember(1, LAST);
    pass(200);
    assertThat(leaders()).isEmpty();
    assertThat(IDS.stream().map(id -> cluster.node(id).core.repairStatus().missingCommit()))
        .containsOnly(new EntryId(LAST, 1));
  }

  @Test
  void aMemberStopsUnderALeaderThatLacksTheCommitWhichItHasLost() {
    start(IDS, List.of());
    keep(2, 2, 2);
    for (long id : List.of(2L, 3L)) {
      cluster.node(id).durable.distrust(0, EntryId.NONE);
      cluster.restart(id);
    }
    remember(1, LAST);
    cluster.isolate(List.of(1L));
    pass(60);
    assertThat(leaders()).hasSize(1);

    cluster.heal();
    assertThatThrownBy(() -> pass(60))
        .isInstanceOfSatisfying(
            DivergedLogException.class, stop -> assertThat(stop.committedIndex()).isEqualTo(LAST))
        .hasMessageContaining("its WAL has lost the committed entry 5 of term 1");
  }

  @Test
  void theOnlyVoterLeadsOnceItsLearnersShowThatItHasLostNothing() {
    start(List.of(1L), List.of(2L, 3L));
    keep(4, 4, 4);
    cluster.isolate(List.of(3L));
    pass(60);
    assertThat(leaders()).isEmpty();

    cluster.heal();
    pass(60);
    assertThat(leaders()).containsExactly(cluster.node(1));
  }

  @Test
  void theOnlyVoterDoesNotOverwriteWhatItsLearnersHave() {
    start(List.of(1L), List.of(2L, 3L));
    keep(2, LAST, LAST);
    pass(60);
    assertThat(leaders()).isEmpty();
  }
}
