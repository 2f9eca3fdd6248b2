package io.kvorum.server.load;

import io.kvorum.server.share.Client;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.server.config.AdmissionConfig;
import io.kvorum.server.load.Ticket.Kind;
import io.kvorum.server.load.Ticket.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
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

  private Ticket list(String user, String prefix) {
    return submit(user, prefix, Kind.RANGE, 10);
  }

  private void pass(long nanos) {
    now += nanos;
    queue.tick(now);
  }

  /** Floods lists that take a millisecond each, and returns how many ran in ten seconds. */
  private int listsInTenSeconds(boolean withQuietClient) {
    Ticket list = list("flood", "/a/");
    int done = 0;
    for (int i = 0; i < 10_000; i++) {
      if (withQuietClient) {
        Ticket quiet = get("quiet");
        assertThat(quiet.state).isEqualTo(State.RUNNING);
        queue.finish(quiet, 10, now);
      }
      boolean runs = list.state == State.RUNNING;
      pass(MILLISECOND);
      if (runs) {
        queue.finish(list, FairQueue.LARGE_BYTES, now);
        list = list("flood", "/a/");
        done++;
      }
    }
    return done;
  }

  @Test
  void aFloodGetsItsShareOfTheTimeWhileAnotherClientIsActive() {
    assertThat(listsInTenSeconds(true)).isBetween(900, 1_100);
  }

  @Test
  void aClientThatIsAloneDoesNotRest() {
    assertThat(listsInTenSeconds(false)).isEqualTo(10_000);
  }

  @Test
  void aQuietClientsListOvertakesAFlood() {
    queue.finish(get("quiet"), 10, now);
    Ticket running = list("flood", "/a/");
    Ticket next = list("flood", "/a/");
    Ticket quiet = list("quiet", "/q/");
    pass(MILLISECOND);
    queue.finish(running, MEBIBYTE, now);
    assertThat(queue.takeDecided()).containsExactly(quiet);
    assertThat(next.state).isEqualTo(State.WAITING);
  }

  @Test
  void oneClientsSmallRequestsAndOtherPrefixesDoNotWaitBehindItsFlood() {
    get("other");
    List<Ticket> flood = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      flood.add(list("apiserver", "/registry/widgets/"));
    }
    assertThat(get("apiserver").state).isEqualTo(State.RUNNING);
    Ticket pods = list("apiserver", "/registry/pods/");
    queue.finish(flood.get(0), MEBIBYTE, now);
    queue.finish(flood.get(1), MEBIBYTE, now);
    assertThat(pods.state).isEqualTo(State.RUNNING);
  }

  @Test
  void rangesThatTurnOutSmallDoNotWaitForALane() {
    queue.finish(list("quiet", "/q/"), 100, now);
    assertThat(list("flood", "/a/").state).isEqualTo(State.RUNNING);
    assertThat(list("quiet", "/q/").state).isEqualTo(State.RUNNING);
  }

  @Test
  void smallRequestsBeyondTheWindowWaitForEarlierOnes() {
    get("quiet");
    Ticket first = get("flood");
    for (int i = 1; i < FairQueue.SHARED_WINDOW; i++) {
      assertThat(get("flood").state).isEqualTo(State.RUNNING);
    }
    Ticket beyond = get("flood");
    assertThat(beyond.state).isEqualTo(State.WAITING);
    queue.finish(first, 10, now);
    assertThat(queue.takeDecided()).containsExactly(beyond);
  }

  @Test
  void aFullQueueRefusesOnlyItsBusiestPrefix() {
    get("other");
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
    get("other");
    for (int i = 0; i < 9; i++) {
      assertThat(submit("flood", "/a/", Kind.POINT, MEBIBYTE).refused).isFalse();
    }
    assertThat(submit("flood", "/a/", Kind.POINT, MEBIBYTE).refused).isTrue();
  }

  @Test
  void aStuckRequestFreesItsLane() {
    get("quiet");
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
    get("quiet");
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
        Kind kind = List.of(Kind.values()).get(random.nextInt(3));
        long bytes = kind == Kind.PIECE ? 0 : 1L << random.nextInt(21);
        Ticket ticket = submit("user" + random.nextInt(4), "/" + random.nextInt(3), kind, bytes);
        if (!ticket.refused) {
          (ticket.waited ? waiting : running).add(ticket);
        }
      } else if (action < 8 && !running.isEmpty()) {
        queue.finish(running.remove(random.nextInt(running.size())), 1L << random.nextInt(22), now);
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
