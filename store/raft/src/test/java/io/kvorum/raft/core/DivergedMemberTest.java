package io.kvorum.raft.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.Message.Type;
import io.kvorum.raft.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The member has committed the entries 1 to 4 of term 1, and 5 to 10 of term 2. */
class DivergedMemberTest {
  private static final long SELF = 1;
  private static final long LEADER = 2;
  private static final long OTHER = 3;
  private static final Membership VOTERS =
      new Membership(new TreeSet<>(List.of(SELF, LEADER, OTHER)), new TreeSet<>());
  private final DivergedLogException earlier = new DivergedLogException(10, "the evidence");

  private final List<Message> sent = new ArrayList<>();
  private final AtomicBoolean readmitted = new AtomicBoolean();
  private final TestMember member =
      new TestMember(RaftConfig.defaults(SELF), VOTERS, _ -> 0, Rules.RAFT, sent::add);

  DivergedMemberTest() {
    member.durable.append(
        LongStream.rangeClosed(1, 10).mapToObj(i -> entry(i, i < 5 ? 1 : 2, "alice")).toList());
    member.hardState = new HardState(2, 0, 10);
    member.start();
    run();
  }

  @Test
  void anEmptyProbeIsAcknowledgedOnlyUpToItsOwnEntry() {
    assertThat(receive(message(Type.APPEND, 3, 6, 2, 6)))
        .extracting(Message::index, Message::logTerm)
        .containsExactly(tuple(6L, 2L));
  }

  @Test
  void entriesThatFollowTheCommittedOnesAreTaken() {
    Message append = message(Type.APPEND, 3, 9, 2, 11, entry(10, 2, "alice"), entry(11, 3, ""));
    assertThat(receive(append)).extracting(Message::index).containsExactly(11L);
    assertThat(member.applied).isEqualTo(11);
  }

  @Test
  void everyMessageThatContradictsACommittedEntryStopsTheMember() {
    for (long cut : new long[] {0, 8}) {
      member.checkpoint((int) (10 - cut));
      for (Message contradiction :
          List.of(
              message(Type.APPEND, 3, 6, 2, 6, entry(7, 3, "bob")),
              message(Type.APPEND, 3, 7, 3, 7),
              message(Type.APPEND, 3, 10, 3, 10),
              message(Type.APPEND, 3, 20, 1, 20),
              message(Type.HEARTBEAT, 3, 0, 3, 7),
              snapshot(7, 3),
              snapshot(20, 1))) {
        member.start();
        assertThatThrownBy(() -> receive(contradiction), "%s", contradiction)
            .isInstanceOfSatisfying(
                DivergedLogException.class, e -> assertThat(e.committedIndex()).isEqualTo(10));
        assertThat(sent).isEmpty();
      }
    }
  }

  @Test
  void aProbeBeforeTheCutIsLeftToTheLeaderToCompare() {
    member.checkpoint(2);
    assertThat(receive(message(Type.APPEND, 3, 3, 1, 3)))
        .extracting(Message::index, Message::logTerm)
        .containsExactly(tuple(8L, 2L));
  }

  @Test
  void aLeaderCountsNoAcknowledgementOfAnotherEntry() {
    lead();
    receive(message(Type.APPEND_RESPONSE, 3, 11, 2, 11));
    assertThat(member.core.status().commit()).isEqualTo(10);
    receive(message(Type.APPEND_RESPONSE, 3, 11, 3, 12));
    assertThat(member.core.status().commit()).isEqualTo(10);
    // Releases before 0.7.0 name no term.
    receive(message(Type.APPEND_RESPONSE, 3, 11, 0, 10));
    assertThat(member.core.status().commit()).isEqualTo(11);
  }

  @Test
  void aHeartbeatWithoutATermCommitsOnlyWhatWasCompared() {
    member.durable.append(List.of(entry(11, 2, "alice")));
    member.start();
    receive(message(Type.HEARTBEAT, 3, 0, 0, 11));
    assertThat(member.core.status().commit()).isEqualTo(10);
    receive(message(Type.APPEND, 3, 11, 2, 10));
    receive(message(Type.HEARTBEAT, 3, 0, 0, 11));
    assertThat(member.core.status().commit()).isEqualTo(11);
  }

  @Test
  void aReadIndexOfAnotherHistoryStopsTheMember() {
    for (long namedTerm : new long[] {3, 0}) {
      member.start();
      receive(message(Type.HEARTBEAT, 3, 0, 0, 0));
      sent.clear();
      member.core.readIndex(7);
      run();
      Message response = readResponse(sent.getFirst(), 10, namedTerm);
      assertThatThrownBy(() -> receive(response)).isInstanceOf(DivergedLogException.class);
    }
  }

  @Test
  void aLeaderThatUsesATermAgainIsFoundByItsCommitIndex() {
    Message request = receive(message(Type.APPEND, 2, 6, 2, 6)).getFirst();
    assertThatThrownBy(() -> receive(readResponse(request, 7, 2)))
        .hasMessageContaining("committed entry 10, but the leader has committed only entry 7");
  }

  @Test
  void aLeaderThatUsesATermAgainGetsNoAcknowledgementWhileItHasCommittedLess() {
    for (int repeated = 0; repeated < 3; repeated++) {
      Message replacing = message(Type.APPEND, 2, 9, 2, 4, entry(10, 2, "bob"));
      assertThat(receive(replacing)).extracting(Message::type).containsExactly(Type.READ_INDEX);
      Message extending = message(Type.APPEND, 2, 10, 2, 4, entry(11, 2, "bob"));
      assertThat(receive(extending)).extracting(Message::type).containsExactly(Type.READ_INDEX);
    }
    assertThat(member.durable.lastIndex()).isEqualTo(10);
  }

  @Test
  void anExcludedMemberStaysOutWhileAVoterHasCommittedAnotherHistory() {
    exclude();
    receive(message(Type.REPAIR_RESPONSE, 0, 10, 2, 10, entry(10, 2, "alice")));
    receive(new Outbox(OTHER).repairResponse(SELF, 10, 0, List.of(), 7, 3, 0));
    assertThatThrownBy(() -> tick(10)).isSameAs(earlier);
  }

  @Test
  void aCandidateWithoutTheCommittedEntriesGetsNoVote() {
    assertThat(receive(message(Type.VOTE, 4, 8, 3, 0)).getFirst().isRejected()).isTrue();
    assertThat(receive(message(Type.VOTE, 4, 11, 3, 0)).getFirst().isRejected()).isFalse();
  }

  @Test
  void anExcludedMemberOnlyAsksForItsEntryHoweverLongNobodyResponds() {
    exclude();
    for (Type type :
        List.of(Type.APPEND, Type.HEARTBEAT, Type.PRE_VOTE, Type.VOTE, Type.REPAIR_REQUEST)) {
      assertThat(receive(message(type, 9, 10, 2, 10))).isEmpty();
    }
    assertThat(receive(snapshot(20, 3))).isEmpty();
    tick(200);
    assertThat(sent).extracting(Message::type).containsOnly(Type.REPAIR_REQUEST);
    assertThat(member.hardState.term()).isEqualTo(2);
    assertThat(readmitted).isFalse();
  }

  @Test
  void anExcludedMemberStopsWithTheSameEvidenceIfAPeerWentOnWithoutItsEntry() {
    for (Message objection :
        List.of(
            message(Type.REPAIR_RESPONSE, 0, 10, 3, 7),
            message(Type.REPAIR_RESPONSE, 0, 10, 3, 500),
            message(Type.REPAIR_RESPONSE, 0, 10, 2, 12, entry(10, 2, "bob")))) {
      exclude();
      receive(objection);
      assertThatThrownBy(() -> tick(10)).isSameAs(earlier);
      assertThat(readmitted).isFalse();
    }
  }

  @Test
  void anExcludedMemberWaitsForAPeerThatIsOnlyBehindAndRejoinsWithAQuorum() {
    exclude();
    receive(message(Type.REPAIR_RESPONSE, 0, 10, 2, 6));
    tick(50);
    assertThat(readmitted).isFalse();
    receive(message(Type.REPAIR_RESPONSE, 0, 10, 2, 10, entry(10, 2, "alice")));
    tick(1);
    assertThat(readmitted).isTrue();
    assertThat(receive(message(Type.APPEND, 3, 10, 2, 10))).hasSize(1);
  }

  @Test
  void anExcludedMemberWithoutItsOwnEntryHasNoProofAndStaysOut() {
    member.checkpoint(0);
    exclude();
    receive(message(Type.REPAIR_RESPONSE, 0, 10, 2, 10, entry(10, 2, "bob")));
    assertThatThrownBy(() -> tick(10)).isSameAs(earlier);
    assertThat(readmitted).isFalse();
  }

  @Test
  void anExcludedMemberIsNotReadmittedByTheEmptyEntryOfAnElection() {
    Entry empty = new Entry(3, 11, EntryType.NORMAL, 0, new byte[0]);
    member.durable.append(List.of(empty));
    member.hardState = new HardState(3, 0, 11);
    for (String leaders : List.of("bob", "alice")) {
      exclude();
      receive(message(Type.REPAIR_RESPONSE, 0, 11, 3, 11, empty));
      receive(message(Type.REPAIR_RESPONSE, 0, 10, 3, 11, entry(10, 2, leaders)));
      tick(1);
      assertThat(readmitted.get()).isEqualTo(leaders.equals("alice"));
    }
  }

  @Test
  void afterAStartAnUncommittedEntryOfAReusedTermHidesNoOtherHistory() {
    startWith(entry(11, 3, ""));
    assertThat(receive(message(Type.APPEND, 4, 11, 3, 12, entry(12, 4, ""))))
        .extracting(Message::type, Message::index)
        .containsExactly(tuple(Type.REPAIR_REQUEST, 10L));
    assertThatThrownBy(() -> receive(comparison(3)))
        .hasMessageContaining("entry 10 of term 2, but the leader has entry 10 of term 3");
  }

  @Test
  void afterAStartOtherContentUnderTheSameTermStopsTheMember() {
    for (Message response :
        List.of(
            comparison(2, entry(10, 2, "bob")),
            comparison(2, entry(10, 2, "alice"), entry(11, 2, "bob")))) {
      startWith(entry(11, 2, "alice"));
      receive(message(Type.HEARTBEAT, 2, 0, 2, 11));
      assertThat(member.core.status().commit()).isEqualTo(10);
      assertThatThrownBy(() -> receive(response)).hasMessageContaining("has other content");
    }
  }

  @Test
  void entriesWaitUntilTheLeaderHasShownTheSameHistoryOrNeverResponds() {
    startWith(entry(11, 2, "alice"));
    receive(message(Type.APPEND, 3, 10, 2, 10, entry(11, 3, "")));
    assertThat(receive(comparison(2, entry(10, 2, "alice"), entry(11, 3, ""))))
        .extracting(Message::type, Message::index)
        .containsExactly(tuple(Type.APPEND_RESPONSE, 11L));

    startWith(entry(11, 3, ""));
    for (int tick = 0; tick < 30; tick++) {
      assertThat(receive(message(Type.APPEND, 3, 11, 3, 11, entry(12, 3, ""))))
          .noneMatch(m -> m.type() == Type.APPEND_RESPONSE);
      tick(1);
    }
    assertThat(member.durable.lastIndex()).isEqualTo(12);
  }

  @Test
  void aRunningMemberComparesWithEachNewLeader() {
    member.core.compareWithLeaders();
    receive(message(Type.APPEND, 2, 10, 2, 11, entry(11, 2, "alice")));
    receive(comparison(2, entry(10, 2, "alice")));
    assertThat(member.applied).isEqualTo(11);

    // This leader has another entry 11 from an earlier use of term 2, and has committed more.
    assertThat(receive(message(Type.APPEND, 3, 11, 2, 14, entry(12, 2, "bob"))))
        .extracting(Message::type, Message::index)
        .containsExactly(tuple(Type.REPAIR_REQUEST, 11L));
    assertThatThrownBy(() -> receive(comparison(11, 2, entry(11, 2, "bob"))))
        .hasMessageContaining("entry 11 of term 2 has other content");
    assertThat(member.durable.lastIndex()).isEqualTo(11);
  }

  @Test
  void theEmptyEntriesOfElectionsHideNoOtherHistory() {
    Entry empty = new Entry(3, 11, EntryType.NORMAL, 0, new byte[0]);
    member.durable.append(List.of(empty));
    member.hardState = new HardState(3, 0, 11);
    for (String leaders : List.of("alice", "bob")) {
      member.start();
      member.core.compareWithLeaders();
      receive(message(Type.APPEND, 3, 11, 3, 11));
      assertThat(receive(comparison(11, 3, empty)))
          .extracting(Message::type, Message::index)
          .containsExactly(tuple(Type.REPAIR_REQUEST, 10L));
      Message response = comparison(2, entry(10, 2, leaders));
      if (leaders.equals("alice")) {
        assertThat(receive(response)).extracting(Message::type).contains(Type.APPEND_RESPONSE);
      } else {
        assertThatThrownBy(() -> receive(response)).hasMessageContaining("has other content");
      }
    }
  }

  @Test
  void anEmptyEntryIsNotTakenForTheLeadersWrite() {
    startWith(new Entry(2, 11, EntryType.NORMAL, 0, new byte[0]));
    receive(message(Type.APPEND, 3, 11, 2, 11));
    assertThatThrownBy(() -> receive(comparison(2, entry(10, 2, "alice"), entry(11, 2, "bob"))))
        .hasMessageContaining("entry 11 of term 2 has other content");
  }

  @Test
  void theNextLeaderGetsAllQuestionsAndTheWholeTime() {
    Entry empty = new Entry(3, 11, EntryType.NORMAL, 0, new byte[0]);
    member.hardState = new HardState(3, 0, 11);
    startWith(empty);
    for (long term = 3; term < 9; term++) {
      assertThat(receive(message(Type.APPEND, term, 11, 3, 11)))
          .extracting(Message::type, Message::index)
          .containsExactly(tuple(Type.REPAIR_REQUEST, 11L));
      receive(comparison(11, 3, empty));
      tick(9);
      assertThat(sent).extracting(Message::type).containsOnly(Type.REPAIR_REQUEST);
    }
  }

  @Test
  void aLargeEntryIsAskedForOnlyOnce() {
    startWith(entry(11, 2, "x".repeat(100_000)));
    assertThat(receive(message(Type.APPEND, 3, 11, 2, 11))).hasSize(1);
    tick(9);
    assertThat(sent).hasSize(1);
  }

  @Test
  void anExcludedMemberStaysOutWhileAVoterHasOtherContentInAnUncommittedEntry() {
    member.durable.append(List.of(entry(11, 2, "alice")));
    Entry committed = entry(10, 2, "alice");
    exclude();
    receive(message(Type.REPAIR_RESPONSE, 0, 10, 2, 11, committed, entry(11, 2, "bob")));
    assertThatThrownBy(() -> tick(10)).isSameAs(earlier);
    assertThat(readmitted).isFalse();

    // After the undo, a later leader may have replaced that entry.
    exclude();
    receive(message(Type.REPAIR_RESPONSE, 0, 10, 3, 11, committed, entry(11, 3, "")));
    tick(1);
    assertThat(readmitted).isTrue();
    assertThat(member.core.status().commit()).isEqualTo(10);
  }

  @Test
  void aDeposedLeaderDoesNotStopAMemberThatHasLearnedALaterCommitFromARepair() {
    Message request = startWithDamagedEntry();
    // The leader of term 3 lacks entry 11 of term 2, which the leader of term 4 has committed.
    Peer peer = new Peer(11, new HardState(4, 0, 11));
    receive(peer.respondTo(request));
    assertThat(member.applied).isEqualTo(11);
    receive(message(Type.APPEND, 3, 10, 2, 10, entry(11, 3, "")));
    receive(comparison(11, 3));
    assertThat(member.hardState.term()).isEqualTo(4);
  }

  @Test
  void aResponseFromAnEarlierLeadershipIsNotCompared() {
    Message request = startWithDamagedEntry();
    Message late = new Peer(10, new HardState(2, 0, 10)).lead().respondTo(request);
    receive(new Outbox(OTHER).append(SELF, 4, 10, 2, 11, List.of(entry(11, 4, "carol"))));
    receive(new Outbox(OTHER).repairResponse(SELF, 10, 2, List.of(), 0, 0, 0));
    assertThat(member.applied).isEqualTo(11);
    receive(message(Type.APPEND, 5, 11, 4, 11));
    assertThat(receive(late)).isEmpty();
  }

  @Test
  void aLeaderThatUsesATermAgainIsFoundAlthoughItsLogGrowsAfterTheComparison() {
    member.core.compareWithLeaders();
    Message request = receive(message(Type.APPEND, 2, 4, 1, 4)).getFirst();
    Message response = new Peer(4, new HardState(1, 0, 4)).lead().respondTo(request);
    assertThatThrownBy(
            () -> {
              receive(response);
              receive(message(Type.APPEND, 2, 10, 2, 11, entry(11, 2, "bob")));
              assertThat(sent).noneMatch(m -> m.type() == Type.APPEND_RESPONSE);
            })
        .hasMessageContaining("committed entry 10, but the leader has committed only entry 4");
  }

  @Test
  void aLateResponseAboutAnUncommittedEntryStopsNoMember() {
    Message request = startWithDamagedEntry();
    Message response = new Peer(9, new HardState(3, 0, 9)).lead().respondTo(request);
    assertThat(response.term()).isEqualTo(4);
    assertThat(response.isBeyondLeadersLog()).isFalse();
  }

  /** Another member, with the same log up to some entry. */
  private final class Peer {
    private final List<Message> output = new ArrayList<>();
    private final TestMember peer =
        new TestMember(RaftConfig.defaults(LEADER), VOTERS, _ -> 0, Rules.RAFT, output::add);

    Peer(long lastIndex, HardState state) {
      peer.durable.append(
          LongStream.rangeClosed(1, lastIndex).mapToObj(member.durable::get).toList());
      peer.hardState = state;
      peer.start();
    }

    Peer lead() {
      long term = peer.hardState.term() + 1;
      peer.core.parts.election.campaign(false);
      step(new Outbox(OTHER).voteAnswer(Type.VOTE_RESPONSE, LEADER, term, true, 0, 0));
      assertThat(peer.core.status().isLeader()).isTrue();
      return this;
    }

    Message respondTo(Message request) {
      step(request);
      return output.stream().filter(m -> m.type() == Type.REPAIR_RESPONSE).findAny().orElseThrow();
    }

    private void step(Message message) {
      peer.core.step(message);
      while (peer.pump() || peer.sync()) {}
    }
  }

  /** Starts in term 3 with an unreadable entry 11 of term 2, and returns the request for it. */
  private Message startWithDamagedEntry() {
    member.durable.append(List.of(entry(11, 2, "alice")));
    member.durable.damaged.add(11L);
    member.hardState = new HardState(3, 0, 10);
    member.start();
    member.core.compareWithLeaders();
    run();
    return sent.stream().filter(m -> m.to() == LEADER).findAny().orElseThrow();
  }

  private void startWith(Entry uncommitted) {
    member.durable.append(List.of(uncommitted));
    member.start();
    member.core.compareWithLeaders();
  }

  private static Message comparison(long term, Entry... entries) {
    return comparison(10, term, entries);
  }

  private static Message comparison(long index, long term, Entry... entries) {
    return new Outbox(LEADER).repairResponse(SELF, index, term, List.of(entries), 0, 0, 0);
  }

  private void exclude() {
    member.start();
    member.core.exclude(earlier, () -> readmitted.set(true));
  }

  private void lead() {
    tick(10);
    receive(message(Type.PRE_VOTE_RESPONSE, 3, 0, 2, 10));
    receive(message(Type.VOTE_RESPONSE, 3, 0, 2, 10));
    assertThat(member.core.status().isLeader()).isTrue();
  }

  private void tick(int ticks) {
    for (int i = 0; i < ticks; i++) {
      member.core.tick();
      run();
    }
  }

  private List<Message> receive(Message message) {
    sent.clear();
    member.core.step(message);
    run();
    return sent;
  }

  private void run() {
    while (member.pump() || member.sync() || member.apply(Integer.MAX_VALUE)) {}
  }

  private static Entry entry(long index, long term, String data) {
    return new Entry(term, index, EntryType.NORMAL, 1, data.getBytes(UTF_8));
  }

  private static Message message(
      Type type, long term, long index, long logTerm, long commit, Entry... entries) {
    return new Message(
        type, LEADER, SELF, term, logTerm, index, commit, false, 0, 0, List.of(entries), null);
  }

  private static Message snapshot(long index, long term) {
    SnapshotMeta meta = new SnapshotMeta(index, term, VOTERS);
    return new Message(
        Type.SNAPSHOT, LEADER, SELF, 3, term, index, index, false, 0, 0, List.of(), meta);
  }

  private static Message readResponse(Message request, long index, long term) {
    return new Outbox(LEADER).readAnswer(SELF, request.readId(), index, term);
  }
}
