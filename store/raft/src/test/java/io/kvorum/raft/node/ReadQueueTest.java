package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.Message.Type;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.core.MemoryLog;
import io.kvorum.raft.core.RaftConfig;
import io.kvorum.raft.core.RaftCore;
import io.kvorum.raft.core.Ready;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The reads of a follower in virtual time. The test plays the leader. */
class ReadQueueTest {
  private static final long MILLI = 1_000_000;

  private final List<Message> requests = new ArrayList<>();
  private final List<String> outcomes = new ArrayList<>();
  private final RaftCore core;
  private final ReadQueue queue;
  private long now;

  ReadQueueTest() {
    var voters = new Membership(new TreeSet<>(List.of(1L, 2L, 3L)), new TreeSet<>());
    core =
        new RaftCore(
            RaftConfig.defaults(2),
            HardState.EMPTY,
            voters,
            0,
            new MemoryLog(),
            _ -> 0,
            () -> SnapshotMeta.NONE);
    var time =
        new TimeSource() {
          @Override
          public long nanoTime() {
            return now;
          }

          @Override
          public long wallMillis() {
            return 0;
          }
        };
    queue = new ReadQueue(DriverOptions.of(100, 1_000), time, 0);
    append(1, List.of());
  }

  private void append(long term, List<Entry> entries) {
    core.step(new Message(Type.APPEND, 1, 2, term, 0, 0, 0, false, 0, 0, entries, null));
    pass(0);
  }

  private void pass(long nanos) {
    now += nanos;
    queue.advance(core);
    while (core.hasReady()) {
      Ready ready = core.ready();
      ready.send().stream().filter(m -> m.type() == Type.READ_INDEX).forEach(requests::add);
      ready.reads().forEach(queue::answered);
      queue.advance(core);
    }
    queue.applied(0);
  }

  private void read(String name) {
    queue.offer(
        new ReadCallback() {
          @Override
          public void ready() {
            outcomes.add(name);
          }

          @Override
          public void failed(Failure reason) {
            outcomes.add(name + " " + reason);
          }
        });
    pass(0);
  }

  private void respond(int request, long index, long term) {
    long id = requests.get(request).readId();
    core.step(
        new Message(
            Type.READ_INDEX_RESPONSE, 1, 2, 0, term, index, 0, false, 0, id, List.of(), null));
    pass(0);
  }

  private void learnRoundTrip(long nanos) {
    for (int i = 0; i < 50; i++) {
      read("earlier");
      pass(nanos);
      respond(i, 0, 0);
    }
    requests.clear();
    outcomes.clear();
  }

  @Test
  void roundsOverlapAndAResponseServesOnlyReadsThatBeganBeforeItsRequest() {
    learnRoundTrip(80 * MILLI);
    read("a");
    read("b");
    read("c");
    assertThat(requests).hasSize(1);
    assertThat(queue.untilNextRound()).isBetween(9 * MILLI, 10 * MILLI);
    pass(10 * MILLI);
    read("d");
    pass(10 * MILLI);
    assertThat(requests).hasSize(3);

    respond(1, 0, 0);
    respond(0, 0, 0);
    assertThat(outcomes).containsExactly("a", "b", "c");
  }

  @Test
  void aFastNetworkHasOneRoundAtATime() {
    learnRoundTrip(MILLI);
    for (int i = 0; i < 50; i++) {
      read("a");
      pass(MILLI);
    }
    assertThat(requests).hasSize(1);
  }

  @Test
  void roundsAreBoundedAndOneRetryServesThemAll() {
    learnRoundTrip(8 * MILLI);
    for (int i = 0; i < 100; i++) {
      read("a");
      pass(MILLI);
    }
    assertThat(requests).hasSize(16);
    pass(500 * MILLI);
    respond(16, 0, 0);
    assertThat(outcomes).hasSize(16);
    respond(17, 0, 0);
    assertThat(outcomes).hasSize(100).containsOnly("a");
  }

  @Test
  void aNewTermFailsAllRounds() {
    learnRoundTrip(80 * MILLI);
    read("a");
    pass(10 * MILLI);
    read("b");
    append(2, List.of());
    assertThat(outcomes).containsExactly("a LEADER_CHANGED", "b LEADER_CHANGED");
  }

  @Test
  void aResponseCommitsItsEntryIfTheFollowerHasTheSameOne() {
    append(2, List.of(new Entry(1, 1, EntryType.NORMAL, 0, new byte[0])));
    read("a leader of an earlier release names no term");
    respond(0, 1, 0);
    read("another entry");
    respond(1, 1, 2);
    assertThat(core.status().commit()).isZero();
    read("the same entry");
    respond(2, 1, 1);
    assertThat(core.status().commit()).isEqualTo(1);
  }
}
