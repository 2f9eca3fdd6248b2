package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.Message.Type;
import io.kvorum.raft.Role;
import io.kvorum.raft.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Covers cases that a short simulation rarely reaches. Each test gives one member a message that it
 * must not act on, and a similar one that it must act on.
 */
class SafetyGuardsTest {
  private static final long SELF = 1;
  private static final long VOTER = 2;
  private static final long LEARNER = 4;
  private static final int ELECTION_TICKS = 10;
  private static final Membership MEMBERS =
      new Membership(new TreeSet<>(List.of(SELF, VOTER, 3L)), new TreeSet<>(List.of(LEARNER)));

  private final List<Message> sent = new ArrayList<>();
  private final TestMember member =
      new TestMember(
          new RaftConfig(SELF, ELECTION_TICKS, 1, 200, 1 << 20, 16, 400, 1 << 20, 0),
          MEMBERS,
          _ -> 0,
          Rules.RAFT,
          sent::add);

  @BeforeEach
  void startInTermThreeWithThreeUncommittedEntries() {
    member.durable.append(List.of(entry(1, 1), entry(2, 1), entry(3, 2)));
    member.hardState = new HardState(3, 0, 0);
    member.start();
  }

  @Test
  void aPreVoteForAnEarlierElectionDoesNotCount() {
    tick(ELECTION_TICKS);

    receive(response(Type.PRE_VOTE_RESPONSE, VOTER, 3));
    assertThat(member.core.status().role()).isEqualTo(Role.PRE_CANDIDATE);

    receive(response(Type.PRE_VOTE_RESPONSE, VOTER, 4));
    assertThat(member.core.status().role()).isEqualTo(Role.CANDIDATE);
  }

  @Test
  void aFollowerCommitsOnlyWhatIsKnownToMatchTheLeader() {
    receive(append(entry(1, 1), entry(2, 1), 3));
    assertThat(member.applied).isEqualTo(2);

    receive(append(entry(2, 1), entry(3, 3), 3));
    assertThat(member.applied).isEqualTo(3);
    assertThat(member.appliedTerm).isEqualTo(3);
  }

  @Test
  void aCandidateLearnsACommitIndexOnlyForAnEntryThatItHas() {
    tick(ELECTION_TICKS);

    receive(refusedPreVote(entry(3, 3)));
    assertThat(member.applied).isZero();

    receive(refusedPreVote(entry(2, 1)));
    assertThat(member.applied).isEqualTo(2);
  }

  @Test
  void aLeaderThatHearsOnlyALearnerStepsDown() {
    tick(ELECTION_TICKS);
    receive(response(Type.PRE_VOTE_RESPONSE, VOTER, 4));
    receive(response(Type.VOTE_RESPONSE, VOTER, 4));

    assertThat(roleAfterHearingOnly(VOTER)).isEqualTo(Role.LEADER);
    assertThat(roleAfterHearingOnly(LEARNER)).isNotEqualTo(Role.LEADER);
  }

  @Test
  void aMemberThatHasLostEntriesGivesAFullVoteOnlyAfterItHasCaughtUpWithALeader() {
    member.durable.append(List.of(entry(4, 2), entry(5, 2)));
    member.durable.loseAfter(3);
    member.start();

    assertThat(votesFor(entry(4, 2), 4)).isFalse();
    assertThat(votesFor(entry(6, 3), 5)).isFalse();

    member.durable.append(List.of(entry(4, 3)));
    member.start();
    assertThat(votesFor(entry(6, 3), 6)).isTrue();
  }

  @Test
  void aRepairTakesNoEntryOfAnotherTerm() {
    restartWithDamaged(2L, 3L);

    receive(repairResponse(entry(2, 1), entry(3, 1)));
    assertThat(member.applied).isEqualTo(2);

    receive(repairResponse(entry(3, 2)));
    assertThat(member.applied).isEqualTo(3);
    assertThat(member.appliedTerm).isEqualTo(2);
  }

  @Test
  void aRepairKeepsTheLogOnlyWithASnapshotWhoseLastEntryIsDurable() {
    restartWithDamaged(2L);
    SnapshotMeta meta = new SnapshotMeta(4, 3, MEMBERS);
    Message snapshot =
        new Message(Type.REPAIR_SNAPSHOT, VOTER, SELF, 0, 3, 4, 0, false, 0, 0, List.of(), meta);
    member.core.step(append(entry(3, 2), entry(4, 3), 4));
    member.pump();
    assertThat(member.view.lastIndex()).isEqualTo(4);
    assertThat(member.durable.lastIndex()).isEqualTo(3);

    receive(snapshot);
    assertThat(member.checkpoint.index()).isZero();

    assertThat(member.durable.lastIndex()).isEqualTo(4);
    receive(snapshot);
    assertThat(member.checkpoint).isEqualTo(meta);
  }

  private void restartWithDamaged(Long... indexes) {
    member.durable.damaged.addAll(List.of(indexes));
    member.hardState = new HardState(3, 0, 3);
    member.start();
    run();
    assertThat(sent).extracting(Message::type).contains(Type.REPAIR_REQUEST);
  }

  private Role roleAfterHearingOnly(long peer) {
    for (int i = 0; i < 2 * ELECTION_TICKS; i++) {
      receive(response(Type.HEARTBEAT_RESPONSE, peer, member.core.status().term()));
      tick(1);
    }
    return member.core.status().role();
  }

  private boolean votesFor(Entry last, long term) {
    sent.clear();
    receive(
        new Message(
            Type.VOTE,
            VOTER,
            SELF,
            term,
            last.term(),
            last.index(),
            0,
            false,
            0,
            0,
            List.of(),
            null));
    assertThat(sent).extracting(Message::type).containsExactly(Type.VOTE_RESPONSE);
    return !sent.getFirst().isRejected();
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      member.core.tick();
      run();
    }
  }

  private void receive(Message message) {
    member.core.step(message);
    run();
  }

  private void run() {
    while (member.pump() || member.sync() || member.apply(Integer.MAX_VALUE)) {}
  }

  private static Entry entry(long index, long term) {
    return new Entry(term, index, EntryType.NORMAL, 0, new byte[0]);
  }

  private static Message response(Type type, long from, long term) {
    return new Message(type, from, SELF, term, 0, 0, 0, false, 0, 0, List.of(), null);
  }

  private static Message append(Entry previous, Entry next, long commit) {
    return new Message(
        Type.APPEND,
        VOTER,
        SELF,
        3,
        previous.term(),
        previous.index(),
        commit,
        false,
        0,
        0,
        List.of(next),
        null);
  }

  private static Message refusedPreVote(Entry committed) {
    return new Message(
        Type.PRE_VOTE_RESPONSE,
        VOTER,
        SELF,
        3,
        committed.term(),
        0,
        committed.index(),
        true,
        0,
        0,
        List.of(),
        null);
  }

  private static Message repairResponse(Entry... entries) {
    return new Message(
        Type.REPAIR_RESPONSE,
        VOTER,
        SELF,
        0,
        0,
        entries[0].index(),
        0,
        false,
        0,
        0,
        List.of(entries),
        null);
  }
}
