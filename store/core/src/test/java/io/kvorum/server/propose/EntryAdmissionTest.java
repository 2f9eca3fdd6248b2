package io.kvorum.server.propose;

import static io.kvorum.server.apply.Requests.delete;
import static io.kvorum.server.apply.Requests.log;
import static io.kvorum.server.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.server.apply.ModelStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Member 1 of three, each with a reserve of 16 MiB. */
class EntryAdmissionTest {
  private static final long MIB = 1 << 20;
  private static final byte[] PUT = log(put("a", "x".repeat(1_000_000))).build().toByteArray();
  private static final byte[] DELETE = log(delete("a")).build().toByteArray();

  private long freeMib = 1_000;
  private long allocatedWalBytes;
  private long now;
  private boolean alarmed;
  private RaftStatus status = FakeNode.status(Role.LEADER, 1, 0, 0, Map.of());
  private final QuorumSpace quorum = new QuorumSpace(this::own, () -> status, 1_000, () -> now);
  private final SpaceShortage shortage =
      new SpaceShortage(this::own, () -> status.applied(), () -> now);
  private final EntryAdmission admission =
      new EntryAdmission(
          quorum, shortage, new ModelStore(), _ -> 0, () -> allocatedWalBytes, () -> alarmed);

  private DiskSpace own() {
    return new DiskSpace(freeMib * MIB, 16 * MIB, DiskSpace.Keys.NONE);
  }

  private static RaftMessages.Builder report(long mib) {
    return RaftMessages.newBuilder().setFreeBytes(mib * MIB).setWorkBytes(16 * MIB);
  }

  private void followers(long secondMib, long thirdMib) {
    quorum.heard(2, report(secondMib).build());
    quorum.heard(3, report(thirdMib).build());
  }

  private void followQuorumWith(long mib) {
    status = FakeNode.status(Role.FOLLOWER, 2, 0, 0, Map.of());
    quorum.heard(2, report(mib).setQuorumFreeBytes(mib * MIB).setQuorumWorkBytes(16 * MIB).build());
  }

  private Optional<Long> quorumMib() {
    return quorum.get().map(space -> space.freeBytes() / MIB);
  }

  private boolean appends(byte[] request) {
    return admission.canAppend(List.of(new Entry(2, 1, EntryType.NORMAL, 0, request)), 0);
  }

  @Test
  void theLeaderAdmitsByTheBetterFollowerAndCountsWhatIsInFlight() {
    followers(1, 40);
    assertThat(admission.canPropose(PUT, 10 * MIB)).isTrue();
    assertThat(admission.canPropose(PUT, 16 * MIB)).isFalse();
    followers(1, 8);
    assertThat(admission.canPropose(PUT, 0)).isFalse();
    assertThat(admission.canPropose(DELETE, 0)).isTrue();
    alarmed = true;
    assertThat(admission.canPropose(PUT, 0)).as("it will be refused by apply").isTrue();
  }

  @Test
  void aMemberThatIsDownOrHasStoppedLendsTheQuorumNoRoom() {
    quorum.heard(2, report(10).build());
    quorum.heard(3, report(500).setOutOfSpace(true).build());
    assertThat(quorumMib()).contains(10L);
    followers(10, 500);
    for (long expected : new long[] {500, 10}) {
      now += TimeUnit.SECONDS.toNanos(1);
      quorum.heard(2, report(10).build());
      assertThat(quorumMib()).contains(expected);
    }
  }

  @Test
  void aFullMemberThatAnswersFirstCausesNoAlarm() {
    quorum.heard(2, report(1).build());
    assertThat(quorumMib()).isEmpty();
    assertThat(admission.canPropose(PUT, 0)).isFalse();
    quorum.heard(3, report(500).build());
    assertThat(quorumMib()).contains(500L);
  }

  @Test
  void aFollowerUsesItsReserveOnlyIfTheQuorumNeedsIt() {
    freeMib = 7;
    followQuorumWith(500);
    assertThat(appends(PUT)).isFalse();
    assertThat(appends(DELETE)).isTrue();
    assertThat(admission.shouldNotLead()).isTrue();
    followQuorumWith(7);
    assertThat(appends(PUT)).isTrue();
    assertThat(admission.shouldNotLead()).isFalse();
  }

  @Test
  void withoutAFreeByteOnlyTheAllocatedWalTakesEntries() {
    freeMib = 0;
    followQuorumWith(0);
    assertThat(appends(DELETE)).isFalse();
    allocatedWalBytes = 2 * MIB;
    assertThat(appends(DELETE)).isTrue();
    assertThat(appends(PUT)).isFalse();
  }

  @Test
  void aStoppedMemberIsStillReportedWhileItsLeaderChangesToASnapshot() {
    now += SpaceShortage.WAIT_NANOS;
    admission.entriesWait(true);

    now += SpaceShortage.GAP_NANOS - 1;
    admission.entriesWait(false);
    assertThat(shortage.reason()).isPresent();

    now += 1;
    admission.entriesWait(false);
    assertThat(shortage.reason()).as("no leader has the entries any more").isEmpty();
  }

  @Test
  void onlyAWaitWithoutProgressIsReported() {
    admission.entriesWait(true);
    assertThat(shortage.reason()).isEmpty();
    now += SpaceShortage.WAIT_NANOS;
    admission.entriesWait(true);
    assertThat(shortage.reason()).isPresent();
    status = FakeNode.status(Role.FOLLOWER, 2, 1, 1, Map.of());
    admission.entriesWait(true);
    assertThat(shortage.reason()).isEmpty();
  }
}
