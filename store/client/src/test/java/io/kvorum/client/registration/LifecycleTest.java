package io.kvorum.client.registration;

import static io.kvorum.client.registration.Simulation.KEYS;
import static io.kvorum.client.registration.Simulation.MILLI;
import static io.kvorum.client.registration.Simulation.SECOND;
import static io.kvorum.client.registration.Simulation.TTL_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The state machine in simulated time. {@code RegistrationContract} has it with a real member. */
class LifecycleTest {
  private static final ByteString VALUE = entry("1");
  private static final ByteString PLAIN = ByteString.copyFromUtf8("plain");
  private static final long TTL = TTL_SECONDS * SECOND;

  private Simulation world = new Simulation(1);

  private static ByteString entry(String version) {
    return ByteString.copyFromUtf8(
        new ServiceEntry("10.0.0.1:80", Map.of("version", version)).toJson());
  }

  private Simulation.Node registered(ByteString value) {
    Simulation.Node node = world.new Node(value);
    node.lifecycle.setReady(true, "");
    world.runFor(SECOND);
    assertThat(node.isHeld()).as("%s", world).isTrue();
    return node;
  }

  private Optional<KeyValue> stored() {
    return world.cluster.pair(KEYS.entry());
  }

  private void put(ByteString value, long lease) {
    world.cluster.apply(List.of(InstanceKeys.put(KEYS.entry(), value, lease)), false);
  }

  private void delete(ByteString key) {
    world.cluster.apply(List.of(InstanceKeys.delete(key)), false);
  }

  @Test
  void nothingIsWrittenBeforeTheInstanceIsReady() {
    Simulation.Node node = world.new Node(VALUE);
    node.lifecycle.refresh();
    world.runFor(100 * SECOND);
    assertThat(world.cluster.leases).isEmpty();
  }

  @Test
  void leavingAlsoEndsWhatAnEarlierProcessHasLetExpire() {
    for (Reason reason : List.of(Reason.DEREGISTERED, Reason.STOPPED)) {
      world = new Simulation(1);
      Simulation.Node node = world.new Node(VALUE);
      node.lifecycle.withdraw(reason);
      world.runFor(SECOND);
      assertThat(world.entryChanges)
          .as("%s", reason)
          .extracting(change -> change.pair().getValue())
          .containsExactly(EntryValues.TOMBSTONE, ByteString.EMPTY);
      assertThat(node.lifecycle.snapshot().finished()).isTrue();
    }
  }

  @Test
  void aStopDuringAnOutageRemovesTheEntryOfAnEarlierProcessAfterwards() {
    world.cluster.grant(77, 600);
    put(VALUE, 77);
    world.loss = 1;
    Simulation.Node node = world.new Node(VALUE);
    node.lifecycle.setReady(true, "");
    world.runFor(SECOND);
    node.lifecycle.withdraw(Reason.STOPPED);
    world.runFor(4 * SECOND);
    assertThat(node.lifecycle.snapshot().left()).isFalse();

    world.loss = 0;
    world.runFor(4 * SECOND);
    assertThat(stored()).isEmpty();
    assertThat(node.lifecycle.snapshot().finished()).isTrue();
  }

  @Test
  void aProcessThatNeverRegisteredRemovesTheEntryThatAKilledOneHasLeftAtItsAddress() {
    for (Reason reason : List.of(Reason.DEREGISTERED, Reason.STOPPED)) {
      for (String address : List.of("10.0.0.1:80", "10.0.0.2:80")) {
        world = new Simulation(1);
        world.cluster.grant(77, 600);
        put(ByteString.copyFromUtf8(new ServiceEntry(address, Map.of()).toJson()), 77);
        Simulation.Node node = world.new Node(VALUE);
        node.lifecycle.refresh();
        world.runFor(SECOND);
        assertThat(stored()).isPresent();
        node.lifecycle.withdraw(reason);
        world.runFor(SECOND);
        assertThat(node.lifecycle.snapshot().finished()).isTrue();
        assertThat(stored().isEmpty())
            .as("%s with an entry for %s", reason, address)
            .isEqualTo(address.equals("10.0.0.1:80"));
      }
    }
  }

  @Test
  void theSteadyStateIsThreeRenewalsPerTtlAndNothingElse() {
    Simulation.Node node = registered(VALUE);
    world.calls = 0;
    world.renewals = 0;
    world.runFor(100 * TTL);
    assertThat(world.calls).isEqualTo(300).isEqualTo(world.renewals);
    assertThat(node.notes).containsExactly(Reason.READY, Reason.REGISTERED);
  }

  @Test
  void withoutAWatchADeletedEntryReturnsAtTheNextRenewal() {
    world.watchesWork = false;
    Simulation.Node node = registered(VALUE);
    world.runFor(100 * TTL);
    delete(KEYS.entry());
    world.runFor(TTL / 3 + 100 * MILLI);
    assertThat(stored()).isPresent();
    assertThat(node.notes).endsWith(Reason.ENTRY_LOST, Reason.REGISTERED);
  }

  @Test
  void twoRegistrantsWithOneNameTakeTurnsNoFasterThanTheTtlAndOnlyOneHoldsTheKey() {
    Simulation.Node first = registered(VALUE);
    Simulation.Node second = registered(VALUE);
    assertThat(first.isHeld()).isFalse();
    assertThat(first.lifecycle.snapshot().trouble()).contains(Reason.ENTRY_TAKEN.text());
    world.entryChanges.clear();
    world.runFor(10 * TTL);
    assertThat(world.entryChanges).hasSizeBetween(9, 10);
    assertThat(first.isHeld()).isNotEqualTo(second.isHeld());
  }

  @Test
  void aContestWithAProgramThatKeepsDeletingTheEntrySlowsDown() {
    Simulation.Node node = registered(VALUE);
    for (int i = 0; i < 6_000; i++) {
      delete(KEYS.entry());
      world.runFor(10 * MILLI);
    }
    assertThat(node.notes).filteredOn(Reason.ENTRY_LOST::equals).hasSizeBetween(40, 80);
  }

  @Test
  void anUnreachableStoreIsCalledAtABoundedPaceAndTheEntryCountsAsHeldOnlyForItsTtl() {
    Simulation.Node node = registered(VALUE);
    world.loss = 1;
    world.runFor(world.renewedAt + TTL - MILLI - world.now());
    assertThat(node.isHeld()).isTrue();
    world.runFor(MILLI);
    assertThat(node.isHeld()).isFalse();
    world.calls = 0;
    world.runFor(600 * SECOND);
    assertThat(world.calls).isBetween(200, 450);
    assertThat(node.notes).containsOnlyOnce(Reason.OVERDUE);
    assertThat(node.lifecycle.snapshot().trouble()).isPresent();
    world.loss = 0;
    world.runFor(4 * SECOND);
    assertThat(node.isHeld()).isTrue();
    assertThat(node.lifecycle.snapshot().trouble()).isEmpty();
  }

  @Test
  void inAFullStoreAnUnreadyInstanceStaysForOneTtlButAWithdrawnOneLeavesAtOnce() {
    Simulation.Node node = registered(VALUE);
    world.cluster.full = true;
    node.lifecycle.setReady(false, "closed");
    world.runFor(TTL - 100 * MILLI);
    node.lifecycle.setReady(true, "");
    world.runFor(10 * TTL);
    assertThat(node.isHeld()).isTrue();
    node.lifecycle.setReady(false, "closed");
    world.runFor(TTL + 200 * MILLI);
    assertThat(stored()).isEmpty();
    assertThat(world.entryChanges).noneMatch(SimulatedCluster.Change::expiry);

    world.cluster.full = false;
    node.lifecycle.setReady(true, "");
    world.runFor(SECOND);
    world.cluster.full = true;
    node.lifecycle.setReady(false, "closed");
    world.runFor(SECOND);
    node.lifecycle.withdraw(Reason.STOPPED);
    world.runFor(200 * MILLI);
    assertThat(stored()).isEmpty();
    assertThat(node.lifecycle.snapshot().finished()).isTrue();
  }

  @Test
  void aTombstoneThatAFullStoreRefusesDoesNotDelayTheConfirmationAndIsWrittenLater() {
    Simulation.Node node = registered(VALUE);
    world.cluster.full = true;
    world.cluster.revoke(stored().orElseThrow().getLease(), true);
    node.lifecycle.withdraw(Reason.STOPPED);
    world.runFor(SECOND);
    assertThat(List.of(node.lifecycle.snapshot().left(), node.lifecycle.snapshot().finished()))
        .containsExactly(true, false);
    world.cluster.full = false;
    world.runFor(2 * SECOND);
    assertThat(node.lifecycle.snapshot().finished()).isTrue();
    assertThat(world.entryChanges)
        .anyMatch(change -> change.pair().getValue().equals(EntryValues.TOMBSTONE));
  }

  @Test
  void aKeyThatIsNoEntryGetsNoTombstone() {
    Simulation.Node node = registered(PLAIN);
    world.cluster.revoke(stored().orElseThrow().getLease(), true);
    node.lifecycle.withdraw(Reason.STOPPED);
    world.runFor(SECOND);
    assertThat(node.lifecycle.snapshot().finished()).isTrue();
    assertThat(world.entryChanges).hasSize(2);
  }

  @Test
  void anotherRegistrantsEntryIsLeftAloneAlsoAfterTheOwnLeaseHasExpired() {
    Simulation.Node node = registered(VALUE);
    world.cluster.revoke(stored().orElseThrow().getLease(), true);
    world.cluster.grant(77, 600);
    put(VALUE, 77);
    world.entryChanges.clear();
    node.lifecycle.withdraw(Reason.DEREGISTERED);
    world.runFor(SECOND);
    assertThat(node.lifecycle.snapshot().finished()).isTrue();
    assertThat(world.entryChanges).isEmpty();
  }

  @Test
  void consecutiveLeaseIdsHaveNoBitInCommonAndKeepTheirMark() {
    LeaseIds ids = new LeaseIds(KEYS.entry(), world.random);
    long first = ids.next(true);
    long differing = 0;
    for (int i = 0; i < 100; i++) {
      long id = ids.next(true);
      assertThat(LeaseIds.isMarked(KEYS.entry(), id) && ids.isOwn(id)).isTrue();
      differing |= id ^ first;
    }
    assertThat(differing).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void anIdThatIsTakenAtTheFirstAttemptIsNeitherUsedNorRevoked() {
    world.beforeGrant =
        id -> {
          world.beforeGrant = next -> {};
          world.cluster.grant(id, 600);
        };
    registered(VALUE);
    assertThat(world.cluster.leases).hasSize(2);
    assertThat(ttlOfEntry()).isEqualTo(TTL_SECONDS);
  }

  @Test
  void anIdThatIsGrantedAgainAfterItsLeaseHasEndedNeverCarriesTheEntry() {
    for (ByteString value : List.of(VALUE, PLAIN)) {
      for (boolean expires : List.of(true, false)) {
        world = new Simulation(1);
        Simulation.Node node = registered(value);
        long seen = stored().orElseThrow().getLease();
        if (expires) {
          world.loss = 1;
          world.runFor(2 * TTL);
          node.lifecycle.setValue(entry("2"));
        } else {
          world.cluster.revoke(seen, false);
        }
        world.cluster.grant(seen, TTL_SECONDS);
        world.entryChanges.clear();
        world.loss = 0;
        world.runFor(TTL);
        assertThat(node.isHeld()).as("%s", world).isTrue();
        assertThat(world.entryChanges)
            .as("%s", world)
            .noneMatch(change -> change.pair().getLease() == seen);
      }
    }
  }

  @Test
  void aRetryAfterALostResponseDoesNotUseTheLeaseThatItFinds() {
    world.afterGrant =
        id -> {
          world.afterGrant = next -> {};
          world.cluster.revoke(id, true);
          world.cluster.grant(id, 600);
          throw Status.UNAVAILABLE.asRuntimeException();
        };
    registered(VALUE);
    assertThat(world.entryChanges).hasSize(1);
    assertThat(ttlOfEntry()).isEqualTo(TTL_SECONDS);
  }

  @Test
  void aLeaseThatIsExchangedBeforeItsFirstUseIsReplacedAtOnce() {
    world.afterGrant =
        id -> {
          world.afterGrant = next -> {};
          world.cluster.revoke(id, false);
          world.cluster.grant(id, 600);
        };
    registered(VALUE);
    assertThat(ttlOfEntry()).isEqualTo(TTL_SECONDS);
  }

  private long ttlOfEntry() {
    return world.cluster.leases.get(stored().orElseThrow().getLease()).ttlSeconds();
  }

  private static LongStream seeds() {
    long first = Long.getLong("kvorum.seed", 1);
    return LongStream.range(
        first,
        first + Long.getLong("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 150 : 3_000));
  }

  @Test
  @Tag("randomized")
  void afterAnyFaultsTheStoreHoldsExactlyWhatItShould() {
    seeds()
        .forEach(seed -> {
          world = new Simulation(seed);
          boolean service = seed % 5 != 0;
          Simulation.Node node = world.new Node(service ? VALUE : PLAIN);
          node.lifecycle.refresh();
          for (int step = world.random.nextInt(80); step > 0; step--) {
            disturb(node, service);
            world.runFor(
                world.random.nextLong(world.random.nextBoolean() ? 60 * MILLI : 3 * SECOND));
          }
          int end = world.random.nextInt(3);
          node.lifecycle.setReady(end == 0, "");
          if (end == 2) {
            node.lifecycle.withdraw(Reason.STOPPED);
          }
          world.runFor(world.random.nextLong(2 * TTL));
          world.loss = 0;
          world.cluster.full = false;
          world.runFor(25 * TTL);
          check(node, service, end == 0, end == 2);
        });
  }

  private void check(Simulation.Node node, boolean service, boolean ready, boolean withdrawn) {
    InstanceState state = world.admin.read(KEYS.entry());
    Lifecycle.Snapshot snapshot = node.lifecycle.snapshot();
    long ownLeases =
        world.cluster.leases.values().stream()
            .filter(grant -> grant.ttlSeconds() == TTL_SECONDS)
            .count();
    assertThat(ownLeases).as("%s", world).isEqualTo(ready ? 1 : 0);
    assertThat(snapshot.trouble()).as("%s", world).isEmpty();
    assertThat(snapshot.finished()).as("%s", world).isEqualTo(withdrawn);
    assertThat(node.isHeld()).as("%s", world).isEqualTo(ready && !state.isDrainRequested());
    if (ready) {
      assertThat(state.pair().map(pair -> EntryValues.reveal(pair.getValue())))
          .as("%s", world)
          .contains(state.override().applyWeight(snapshot.value()));
      assertThat(state.status() == InstanceState.Status.DRAINED)
          .as("%s", world)
          .isEqualTo(state.isDrainRequested());
    } else {
      assertThat(state.pair()).as("%s", world).isEmpty();
      // A consumer that keeps expired instances must not be left with this one.
      List<SimulatedCluster.Change> changes = world.entryChanges;
      if (service && !changes.isEmpty() && changes.get(changes.size() - 1).expiry()) {
        KeyValue expired = changes.get(changes.size() - 2).pair();
        assertThat(EntryValues.parse(expired.getValue())).as("%s", world).isEmpty();
      }
    }
    world.calls = 0;
    world.renewals = 0;
    world.runFor(5 * TTL);
    assertThat(world.calls)
        .as("%s", world)
        .isEqualTo(world.renewals)
        .isLessThanOrEqualTo(withdrawn ? 0 : 17);
  }

  private void disturb(Simulation.Node node, boolean service) {
    int kind = world.random.nextInt(service ? 17 : 12);
    world.tell("disturbance " + kind);
    try {
      switch (kind) {
        case 0 -> world.loss = world.random.nextInt(3) == 0 ? 1 : world.random.nextDouble() * 0.6;
        case 1 -> world.loss = 0;
        case 2 ->
            world
                .admin
                .read(KEYS.entry())
                .pair()
                .filter(pair -> pair.getLease() != 0)
                .ifPresent(pair -> world.cluster.revoke(pair.getLease(), false));
        case 3 -> delete(world.random.nextBoolean() ? KEYS.entry() : KEYS.drained());
        case 4 -> {
          long foreign = 1L + world.random.nextInt(1_000);
          if (!world.cluster.leases.containsKey(foreign)) {
            world.cluster.grant(foreign, 3 + 10L * world.random.nextInt(2));
          }
          put(ByteString.copyFromUtf8("foreign"), foreign);
        }
        case 5 -> world.breakWatches();
        case 6 -> world.cluster.full = world.random.nextInt(3) == 0;
        case 7 -> node.lifecycle.setReady(false, "");
        case 8, 9, 10 -> node.lifecycle.setReady(true, "");
        case 11 ->
            node.lifecycle.setValue(
                service
                    ? entry("v" + world.random.nextInt(3))
                    : ByteString.copyFromUtf8("p" + world.random.nextInt(3)));
        case 12 ->
            stored()
                .filter(pair -> LeaseIds.isMarked(KEYS.entry(), pair.getLease()))
                .ifPresent(pair -> put(entry("edited"), 0));
        case 13 -> world.admin.drain(KEYS.entry(), "", true);
        case 14 -> world.admin.restore(KEYS.entry());
        case 15 -> world.admin.setWeight(KEYS.entry(), 1 + world.random.nextInt(9));
        default -> world.admin.resetWeight(KEYS.entry());
      }
    } catch (StatusRuntimeException refused) {
      assertThat(world.cluster.full).isTrue();
    }
  }
}
