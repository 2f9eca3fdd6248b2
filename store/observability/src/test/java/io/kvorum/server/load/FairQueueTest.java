package io.kvorum.server.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.server.config.AdmissionConfig;
import io.kvorum.server.load.Ticket.Kind;
import io.kvorum.server.load.Ticket.State;
import io.kvorum.server.share.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private static final long MILLISECOND = 1_000_000;
  private static final long SECOND = 1_000 * MILLISECOND;
  private static final long MEBIBYTE = 1 << 20;
  private static final Ticket.Waiter UNUSED =
      new Ticket.Waiter() {
        @Override
        public void start(Ticket ticket) {}

        @Override
        public void refuse(Ticket ticket) {}
      };

  private long now = -5 * SECOND;
  private final FairQueue queue =
      new FairQueue(new FairQueue.Bounds(1, 100, 8 * MEBIBYTE, 7 * SECOND), now);

  FairQueueTest() {
    queue.configure(new AdmissionConfig(10, Map.of()), now);
  }

  private Ticket submit(String user, String prefix, Kind kind, long bytes) {
    Ticket ticket =
        new Ticket(Client.ofUser(user), ByteString.copyFromUtf8(prefix), kind, bytes, UNUSED);
    queue.submit(ticket, now);
    return ticket;
  }

  private Ticket get(String user) {
    return submit(user, "/a/", Kind.POINT, 10);
  }

  private void serve(String user) {
    Ticket quiet = get(user);
    assertThat(quiet.state).isEqualTo(State.RUNNING);
    queue.finish(quiet, 10, true, now);
  }

  private Ticket list(String user, String prefix) {
    return submit(user, prefix, Kind.RANGE, 10);
  }

  private void pass(long nanos) {
    now += nanos;
    queue.tick(now);
  }

  /** Floods lists that take a millisecond each, and returns how many ran in ten seconds. */
  private int listsInTenSeconds(IntConsumer eachMillisecond) {
    Ticket list = list("flood", "/a/");
    int done = 0;
    for (int i = 0; i < 10_000; i++) {
      eachMillisecond.accept(i);
      boolean runs = list.state == State.RUNNING;
      pass(MILLISECOND);
      if (runs) {
        queue.finish(list, FairQueue.LARGE_BYTES, true, now);
        list = list("flood", "/a/");
        done++;
      }
    }
    return done;
  }

  @Test
  void aFloodGetsItsShareOfTheTimeWhileAnotherClientIsActive() {
    assertThat(listsInTenSeconds(_ -> serve("quiet"))).isBetween(900, 1_100);
  }

  @Test
  void aClientThatIsAloneDoesNotRest() {
    assertThat(listsInTenSeconds(_ -> {})).isEqualTo(10_000);
  }

  @Test
  void refusedRequestsSlowNobody() {
    assertThat(listsInTenSeconds(_ -> queue.finish(get("probe"), 10, false, now)))
        .isEqualTo(10_000);
  }

  @Test
  void aProbeEverySecondSlowsNobody() {
    assertThat(
            listsInTenSeconds(millis -> {
              if (millis % 1_000 == 0) {
                serve("probe");
              }
            }))
        .isEqualTo(10_000);
  }

  @Test
  void onlyAnotherClientOnAnotherMemberSlowsAFlood() {
    assertThat(listsInTenSeconds(_ -> queue.remote.extend(Client.ofUser("flood"), now + SECOND)))
        .isEqualTo(10_000);
    pass(10 * SECOND);
    assertThat(listsInTenSeconds(_ -> queue.remote.extend(Client.ofUser("shop"), now + SECOND)))
        .isBetween(900, 1_100);
  }

  @Test
  void getsAreLargeAfterALargeResponseButThePutsOfTheirPrefixAreNot() {
    queue.finish(submit("flood", "/a/", Kind.GET, 10), MEBIBYTE, true, now);
    assertThat(submit("flood", "/a/", Kind.GET, 10).large).isTrue();
    assertThat(submit("flood", "/b/", Kind.GET, 10).large).isFalse();
    assertThat(submit("flood", "/a/", Kind.POINT, 10).large).isFalse();
  }

  @Test
  void aLargeWriteCountsOnceForEachMember() {
    queue.members = 3;
    for (Kind kind : List.of(Kind.RANGE, Kind.POINT)) {
      queue.remote.extend(Client.ofUser("shop"), now + SECOND);
      long requestBytes = kind == Kind.POINT ? 2 * MEBIBYTE : 10;
      Ticket first = submit(kind.name(), "/a/", kind, requestBytes);
      pass(50 * MILLISECOND);
      queue.finish(first, 2 * MEBIBYTE, true, now);
      Ticket second = submit(kind.name(), "/a/", kind, requestBytes);
      assertThat(second.state).isEqualTo(kind == Kind.POINT ? State.WAITING : State.RUNNING);
      queue.finish(second, MEBIBYTE, true, now);
    }
  }

  @Test
  void aSlowCommitIsNotTheFaultOfTheWrite() {
    queue.members = 3;
    for (int i = 0; i < 20; i++) {
      queue.remote.extend(Client.ofUser("shop"), now + SECOND);
      Ticket put = submit("burst", "/a/", Kind.POINT, 70_000);
      assertThat(put.state).isEqualTo(State.RUNNING);
      pass(50 * MILLISECOND);
      queue.finish(put, 70_000, true, now);
    }
  }

  @Test
  void onlyRepeatedRefusalsAreDelayed() {
    serve("quiet");
    long[] delays =
        LongStream.range(0, 1_000)
            .map(_ ->
                queue.delayNanos(
                    Client.ofUser("flood"), Expense.REFUSAL, Expense.REFUSAL.nanos, now))
            .toArray();
    assertThat(delays[90]).isZero();
    assertThat(delays[999]).isEqualTo(3 * SECOND);
    assertThat(queue.delayNanos(Client.ofUser("quiet"), Expense.REFUSAL, 1, now)).isZero();
    assertThat(queue.delayNanos(Client.ofUser("flood"), Expense.GRANT, 1, now)).isZero();
  }

  @Test
  void aQuietClientsListOvertakesAFlood() {
    serve("other");
    Ticket running = list("flood", "/a/");
    Ticket next = list("flood", "/a/");
    Ticket quiet = list("quiet", "/q/");
    pass(MILLISECOND);
    queue.finish(running, MEBIBYTE, true, now);
    assertThat(queue.takeDecided()).containsExactly(quiet);
    assertThat(next.state).isEqualTo(State.WAITING);
  }

  @Test
  void oneClientsSmallRequestsAndOtherPrefixesDoNotWaitBehindItsFlood() {
    serve("other");
    List<Ticket> flood = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      flood.add(list("apiserver", "/registry/widgets/"));
    }
    assertThat(get("apiserver").state).isEqualTo(State.RUNNING);
    Ticket pods = list("apiserver", "/registry/pods/");
    queue.finish(flood.get(0), MEBIBYTE, true, now);
    queue.finish(flood.get(1), MEBIBYTE, true, now);
    assertThat(pods.state).isEqualTo(State.RUNNING);
  }

  @Test
  void rangesThatTurnOutSmallDoNotWaitForALane() {
    queue.finish(list("quiet", "/q/"), 100, true, now);
    assertThat(list("flood", "/a/").state).isEqualTo(State.RUNNING);
    assertThat(list("quiet", "/q/").state).isEqualTo(State.RUNNING);
  }

  @Test
  void smallRequestsBeyondTheWindowWaitForEarlierOnes() {
    serve("quiet");
    Ticket first = get("flood");
    for (int i = 1; i < FairQueue.SHARED_WINDOW; i++) {
      assertThat(get("flood").state).isEqualTo(State.RUNNING);
    }
    Ticket beyond = get("flood");
    assertThat(beyond.state).isEqualTo(State.WAITING);
    queue.finish(first, 10, true, now);
    assertThat(queue.takeDecided()).containsExactly(beyond);
  }

  @Test
  void aFullQueueRefusesOnlyItsBusiestPrefix() {
    serve("other");
    List<Ticket> flood = new ArrayList<>();
    for (int i = 0; i < 101; i++) {
      flood.add(list("apiserver", "/registry/widgets/"));
    }
    assertThat(flood).noneMatch(ticket -> ticket.refused);
    assertThat(list("apiserver", "/registry/widgets/").refused).isTrue();
    assertThat(list("apiserver", "/registry/pods/").state).isEqualTo(State.WAITING);
    assertThat(queue.takeDecided()).containsExactly(flood.getLast());
    assertThat(flood.getLast().refused).isTrue();
  }

  @Test
  void waitingBytesAreBounded() {
    serve("other");
    for (int i = 0; i < 9; i++) {
      assertThat(submit("flood", "/a/", Kind.POINT, MEBIBYTE).refused).isFalse();
    }
    assertThat(submit("flood", "/a/", Kind.POINT, MEBIBYTE).refused).isTrue();
  }

  @Test
  void aStuckRequestFreesItsLane() {
    serve("other");
    list("stuck", "/a/");
    Ticket quiet = list("quiet", "/q/");
    pass(FairQueue.RUNNING_NANOS_MAX);
    assertThat(queue.takeDecided()).containsExactly(quiet);
  }

  @Test
  void aRateLimitDelaysItsUserAndRefusesWhatWaitsTooLong() {
    queue.configure(new AdmissionConfig(0, Map.of("*", 10)), now);
    List<Ticket> all = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      all.add(get("alice"));
      assertThat(get("root").state).isEqualTo(State.RUNNING);
    }
    assertThat(queue.waiting()).isEqualTo(90);
    for (int i = 0; i < 700; i++) {
      pass(10 * MILLISECOND);
    }
    assertThat(queue.waiting()).isZero();
    assertThat(all.subList(0, 79)).noneMatch(ticket -> ticket.refused);
    assertThat(all.subList(79, 100)).allMatch(ticket -> ticket.refused);
  }

  @Test
  void turningLimitsOffStartsWhatWaits() {
    serve("quiet");
    list("flood", "/a/");
    Ticket waiting = list("flood", "/a/");
    queue.configure(AdmissionConfig.OFF, now);
    assertThat(queue.takeDecided()).containsExactly(waiting);
  }

  @Test
  void theNumberOfClientsIsBoundedEvenIfAllAreBusy() {
    for (int i = 0; i < FairQueue.CLIENTS_MAX + 50; i++) {
      get("user" + i);
    }
    assertThat(queue.clients()).isLessThanOrEqualTo(FairQueue.CLIENTS_MAX + 1);
  }

  @Test
  void everyTicketThatWaitsIsDecidedOnceUnlessItIsCancelled() {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    queue.configure(new AdmissionConfig(10, Map.of("user0", 50)), now);
    List<Ticket> waiting = new ArrayList<>();
    List<Ticket> running = new ArrayList<>();
    for (int step = 0; step < 12_000; step++) {
      int action = step < 10_000 ? random.nextInt(10) : 9;
      if (action < 4) {
        Kind kind = List.of(Kind.values()).get(random.nextInt(Kind.values().length));
        long bytes = kind == Kind.PIECE ? 0 : 1L << random.nextInt(21);
        Ticket ticket = submit("user" + random.nextInt(4), "/" + random.nextInt(3), kind, bytes);
        if (!ticket.refused) {
          (ticket.waited ? waiting : running).add(ticket);
        }
      } else if (action < 8 && !running.isEmpty()) {
        queue.finish(
            running.remove(random.nextInt(running.size())), 1L << random.nextInt(22), true, now);
      } else if (action == 8 && !waiting.isEmpty()) {
        queue.cancel(waiting.remove(random.nextInt(waiting.size())));
      } else {
        pass(step < 10_000 ? random.nextLong(5 * MILLISECOND) : SECOND);
      }
      for (Ticket ticket : queue.takeDecided()) {
        assertThat(waiting.remove(ticket)).as("seed %d", seed).isTrue();
        if (!ticket.refused) {
          running.add(ticket);
        }
      }
      assertThat(queue.waiting()).as("seed %d", seed).isEqualTo(waiting.size());
    }
    assertThat(waiting).as("seed %d", seed).isEmpty();
  }
}
