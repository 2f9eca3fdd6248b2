package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Message;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.raft.log.LogVolume;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each entry of these tests is as large as a WAL file. */
class AppendThrottleTest {
  private static final int FILE_BYTES = 1 << 20;
  private static final byte[] DATA = new byte[FILE_BYTES - 32];

  private long spareBytes;
  private boolean nearlyFull;
  private boolean compacting;
  private boolean full;
  private long leader = 2;
  private long term = 1;
  private long commit;
  private long applied;

  private final AppendThrottle throttle =
      new AppendThrottle(
          new LogVolume(FILE_BYTES, () -> nearlyFull, () -> 0, () -> spareBytes, () -> compacting),
          new DiskRoom() {
            @Override
            public boolean canAppend(List<Entry> entries, long pendingBytes) {
              return !full;
            }
          },
          this::status,
          () -> applied);

  private RaftStatus status() {
    return new RaftStatus(
        1, Role.FOLLOWER, term, leader, 0, commit, applied, TestCluster.voters(1, 2), 0, Map.of());
  }

  private Message message(Message.Type type, long after, long leaderCommit, Entry... entries) {
    return new Message(
        type, leader, 1, term, term, after, leaderCommit, false, 0, 0, List.of(entries), null);
  }

  /** Offers one entry, and does what the core would if it is admitted. */
  private boolean offer(long index, long leaderCommit) {
    Entry entry = new Entry(term, index, EntryType.NORMAL, 0, DATA);
    boolean admitted =
        throttle.admits(message(Message.Type.APPEND, index - 1, leaderCommit, entry));
    if (admitted) {
      commit = Math.max(commit, Math.min(index, leaderCommit));
      throttle.appended(List.of(entry));
    }
    return admitted;
  }

  /** Polls one message, and hands its entries to the WAL. */
  private Message poll() {
    Message message = throttle.poll();
    throttle.appended(message == null ? List.of() : message.entries());
    return message;
  }

  @Test
  void entriesThatDoNotFitWaitForATickWithRoom() {
    full = true;
    assertThat(offer(1, 0)).isFalse();
    assertThat(poll().entries()).as("the answer to the leader's probe").isEmpty();
    assertThat(poll()).isNull();
    full = false;
    throttle.tick();
    assertThat(poll().entries()).hasSize(1);
  }

  @Test
  void aFullFollowerLetsItsLeaderFindOutWhatItLacks() {
    full = true;
    assertThat(offer(7, 0)).as("a probe beyond the log's end").isTrue();
    assertThat(offer(1, 0)).isFalse();
    Message poke = message(Message.Type.APPEND, 9, 9);
    for (int tick = 0; tick < AppendThrottle.DROP_TICKS; tick++) {
      assertThat(throttle.admits(poke)).isFalse();
      assertThat(throttle.hasReady()).isFalse();
      throttle.tick();
    }
    assertThat(throttle.admits(poke)).isTrue();
  }

  @Test
  void aBurstOfUncommittedEntriesCountsUntilAllOfItIsApplied() {
    for (long index = 1; index <= 20; index++) {
      assertThat(offer(index, 0)).isTrue();
    }
    commit = 20;
    assertThat(offer(21, 21)).isFalse();
    applied = 19;
    assertThat(throttle.hasReady()).isFalse();
    applied = 20;
    assertThat(throttle.hasReady()).isTrue();
  }

  @Test
  void overwrittenEntriesCountNoLonger() {
    spareBytes = 12L * FILE_BYTES;
    for (long index = 1; index <= 20; index++) {
      offer(index, 0);
    }
    term = 2;
    assertThat(offer(1, 9)).isTrue();
    assertThat(offer(2, 9)).isTrue();
    assertThat(offer(3, 9)).isTrue();
    assertThat(offer(4, 9)).isFalse();
  }

  @Test
  void entriesWaitInOrderUntilEarlierOnesAreApplied() {
    assertThat(offer(1, 9)).isTrue();
    assertThat(offer(2, 9)).isFalse();
    assertThat(poll()).isNull();
    applied = 1;
    assertThat(offer(3, 9)).isFalse();
    assertThat(poll().index()).isEqualTo(1);
    commit = 2;
    assertThat(throttle.hasReady()).isFalse();
    applied = 2;
    assertThat(poll().index()).isEqualTo(2);
  }

  @Test
  void unappliedEntriesMayTakeAQuarterOfTheSpareSpace() {
    spareBytes = 40L * FILE_BYTES;
    for (long index = 1; index <= 10; index++) {
      assertThat(offer(index, 99)).isTrue();
    }
    assertThat(offer(11, 99)).isFalse();
  }

  @Test
  void aNewLeaderCanDeliverAnyAmountOfUncommittedEntries() {
    nearlyFull = true;
    compacting = true;
    for (long index = 1; index <= 100; index++) {
      assertThat(offer(index, 0)).isTrue();
    }
  }

  @Test
  void committedEntriesWaitForACompactionOnlyOnANearlyFullVolume() {
    spareBytes = Long.MAX_VALUE;
    compacting = true;
    assertThat(offer(1, 9)).isTrue();
    nearlyFull = true;
    assertThat(offer(2, 9)).isFalse();
    assertThat(throttle.hasReady()).isFalse();
    compacting = false;
    assertThat(poll().index()).isEqualTo(1);
  }

  @Test
  void heartbeatsPassAndAWaitingMessageGetsTheNewestCommitIndex() {
    assertThat(offer(1, 1)).isTrue();
    assertThat(offer(2, 1)).isFalse();
    assertThat(throttle.admits(message(Message.Type.HEARTBEAT, 0, 1))).isTrue();
    assertThat(throttle.admits(message(Message.Type.APPEND, 2, 2))).isFalse();
    applied = 1;
    assertThat(poll().commit()).isEqualTo(2);
    assertThat(poll()).isNull();
  }

  @Test
  void theEntriesOfAFormerLeaderAreDroppedAndNeverGetTheNextOnesCommitIndex() {
    assertThat(offer(1, 1)).isTrue();
    assertThat(offer(2, 1)).isFalse();
    leader = 3;
    term = 2;
    assertThat(offer(2, 7)).isFalse();
    applied = 1;
    assertThat(poll().term()).isEqualTo(2);
    assertThat(poll()).isNull();
  }

  @Test
  void theWaitingMessagesAreBounded() {
    for (long index = 1; index <= 100; index++) {
      assertThat(offer(index, 100)).isEqualTo(index == 1);
    }
    applied = 1;
    assertThat(Stream.generate(this::poll).takeWhile(message -> message != null).count())
        .isEqualTo(AppendThrottle.WAITING_BYTES_MAX / FILE_BYTES);
  }
}
