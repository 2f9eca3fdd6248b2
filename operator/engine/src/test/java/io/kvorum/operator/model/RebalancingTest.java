package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves of members in the simulated cluster, which fails by itself if one endangers the quorum. */
class RebalancingTest {
  private static final Duration ENOUGH = Duration.ofMinutes(15);

  /** A cluster whose members were put on the given nodes. */
  static final class Crowded {
    final History history;
    final ModelWorld world;
    final ModelScheduler scheduler;

    /**
     * Starts the cluster.
     *
     * @param zones one letter for the zone of each node, or "-" for no label
     * @param nodes one digit for the node of each member
     */
    Crowded(long seed, boolean localVolumes, String zones, String nodes) {
      history = new History(seed, nodes.length());
      world = history.world;
      assertThat(history.until(600, history::settled)).isTrue();
      world.nodes.clear();
      for (int i = 0; i < zones.length(); i++) {
        String zone = zones.substring(i, i + 1).replace("-", "");
        world.nodes.put("node" + i, new NodeState("node" + i, zone, true, true, false, false));
      }
      scheduler = new ModelScheduler(world, localVolumes);
      world.scheduler = Optional.of(scheduler);
      for (int i = 0; i < nodes.length(); i++) {
        world.pods.get("c-" + i).node = "node" + nodes.charAt(i);
        scheduler.lastNodes.put("c-" + i, "node" + nodes.charAt(i));
      }
    }

    Crowded(boolean localVolumes) {
      this(1, localVolumes, "---", "001");
    }

    void run(Duration time) {
      int replicas = world.cluster.getSpec().replicas();
      for (var end = world.now.plus(time); world.now.isBefore(end); ) {
        history.pass(world.cluster.known().currentAction() == null ? 30 : 3);
        assertThat(world.store.voters()).isBetween((long) replicas, replicas + 1L);
        assertThat(world.store.quorum()).isTrue();
      }
    }

    void cordon(String name, boolean cordoned) {
      world.nodes.compute(
          name, (_, node) -> new NodeState(name, node.zone(), true, true, cordoned, false));
    }

    void annotate(String value) {
      world.cluster.getMetadata().setAnnotations(Map.of(ClusterKeys.REBALANCE_AFTER.name(), value));
    }

    String placement() {
      return String.join(
          "", world.pods.values().stream().map(pod -> pod.node.substring(4)).sorted().toList());
    }

    long attempts() {
      return world.events.stream().filter(e -> e.reason() == EventReason.MEMBER_MOVING).count();
    }

    Optional<Condition> condition() {
      return world.cluster.known().condition(MoveState.CONDITION);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberReturnsOnceTheNodeHasBeenUsableForFiveMinutes(boolean localVolumes) {
    Crowded cluster = new Crowded(localVolumes);
    int transfers = cluster.world.store.transfers;
    cluster.run(Duration.ofMinutes(4));
    cluster.cordon("node2", true);
    cluster.run(Duration.ofMinutes(1));
    assertThat(cluster.condition()).isEmpty();
    cluster.cordon("node2", false);
    cluster.run(Duration.ofMinutes(5));
    assertThat(cluster.attempts()).isZero();
    assertThat(cluster.condition().orElseThrow().message()).contains("node2", "usable for 5m");

    cluster.run(ENOUGH);

    assertThat(cluster.placement()).isEqualTo("012");
    assertThat(cluster.attempts()).isOne();
    assertThat(cluster.world.ordinals).hasSize(localVolumes ? 4 : 3);
    assertThat(cluster.world.store.transfers).isEqualTo(transfers);
    assertThat(cluster.condition()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "aabc, 012, 023, 123", // by zone
    "ab-, 011, 012, 012", // to a free node without a zone
    "aab-, 012, 012, 012", // a missing label is no reason to move
    "abca, 00112, 01123, 01123", // a third voter in zone a would be worse
    "-----, 00000, 01234, 01234",
    "--, 00, 01, 01", // two voters cannot spare one for a restart
    "--, 001, 001, 001"
  })
  void membersMoveOnlyWhereTheSpreadImproves(String zones, String from, String to, String orTo) {
    for (boolean localVolumes : List.of(false, true)) {
      Crowded cluster = new Crowded(2, localVolumes, zones, from);
      cluster.run(ENOUGH);
      assertThat(cluster.placement()).isIn(to, orTo);
      assertThat(cluster.attempts() == 0).isEqualTo(from.equals(to));
      assertThat(cluster.condition()).isEmpty();
    }
  }

  @Test
  void aMemberThatCouldNotReturnToItsCordonedNodeIsReplacedInsteadOfRestarted() {
    Crowded cluster = new Crowded(false);
    cluster.cordon("node0", true);
    cluster.run(ENOUGH);
    assertThat(cluster.placement()).isEqualTo("012");
    assertThat(cluster.world.ordinals).hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeWithoutRoomCostsTwoAttemptsEvenIfItComesAndGoes(boolean localVolumes) {
    Crowded cluster = new Crowded(localVolumes);
    cluster.scheduler.full.add("node2");
    cluster.run(Duration.ofMinutes(30));
    assertThat(cluster.attempts()).isOne();
    assertThat(cluster.condition().orElseThrow().reason()).isEqualTo("RetryPending");
    for (int round = 0; round < 4; round++) {
      cluster.cordon("node2", true);
      cluster.run(Duration.ofMinutes(1));
      cluster.history.restartOperator();
      cluster.cordon("node2", false);
      cluster.run(ENOUGH);
    }
    assertThat(cluster.attempts()).isEqualTo(2);
    assertThat(cluster.history.settled()).isTrue();
    assertThat(cluster.condition().orElseThrow().reason()).isEqualTo("MoveFailed");
    assertThat(cluster.condition().orElseThrow().message()).contains("node2", "room");

    cluster.scheduler.full.clear();
    cluster.annotate("never");
    cluster.run(Duration.ofSeconds(1));
    cluster.world.cluster.getMetadata().setAnnotations(Map.of());
    cluster.run(ENOUGH);
    assertThat(cluster.placement()).isEqualTo("012");
  }

  @Test
  void aQuotaThatRefusesTheNewVolumeEndsTheMove() {
    Crowded cluster = new Crowded(true);
    cluster.world.claimQuota = 3;
    cluster.run(Duration.ofHours(1));
    assertThat(cluster.condition().orElseThrow().reason()).isEqualTo("MoveFailed");
    assertThat(cluster.history.until(5, cluster.history::settled))
        .as(() -> cluster.history.tail(20))
        .isTrue();
  }

  static Stream<Arguments> holds() {
    Map<String, Object> window = Map.of("schedule", "0 12 * * *");
    Map<String, Object> together = Map.of("affinity", Map.of("podAffinity", Map.of()));
    return Stream.of(
        hold("is never", c -> c.annotate("never")),
        hold(
            "rebalanceAfter is never",
            c -> {
              c.annotate("10s");
              c.history.spec("spread", Map.of("rebalanceAfter", "never"));
            }),
        hold("is invalid", c -> c.annotate("soon")),
        hold("paused", c -> c.history.spec("paused", true)),
        hold("Manual", c -> c.history.spec("update", Map.of("strategy", "Manual"))),
        hold(
            "window", c -> c.history.spec("update", Map.of("maintenanceWindows", List.of(window)))),
        hold("podAffinity", c -> c.history.spec("podTemplate", together)),
        hold("violates", c -> c.scheduler.podRejection = Optional.of("violates PodSecurity")),
        hold("c-2", c -> c.world.neverRuns = "c-2"));
  }

  private static Arguments hold(String word, Consumer<Crowded> cause) {
    return Arguments.of(word, Named.of("its cause", cause));
  }

  @ParameterizedTest
  @MethodSource("holds")
  void theStatusSaysWhatHoldsAMoveBack(String word, Consumer<Crowded> cause) {
    Crowded cluster = new Crowded(false);
    cluster.history.spec("healing", Map.of("recreateAfter", "1h", "replaceAfter", "2h"));
    cause.accept(cluster);
    cluster.run(ENOUGH);
    KvorumClusterStatus status = cluster.world.cluster.known();
    cluster.run(Duration.ofMinutes(1));
    assertThat(cluster.attempts()).isZero();
    assertThat(cluster.condition().orElseThrow().message()).contains(word);
    assertThat(cluster.world.cluster.known().conditions()).isEqualTo(status.conditions());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("exhaustive")
  void aMoveGoesOnAfterACrashAtAnyPoint(boolean localVolumes) {
    for (int point = 1, points = 1; point <= points; point++) {
      Crowded cluster = new Crowded(localVolumes);
      cluster.annotate("1s");
      cluster.history.crashAt(point);
      cluster.run(Duration.ofMinutes(4));
      points = cluster.history.points();
      assertThat(cluster.placement()).as("crash at point %d", point).isEqualTo("012");
      assertThat(cluster.world.ordinals).hasSize(localVolumes ? 4 : 3);
    }
  }

  @Test
  @Tag("randomized")
  void movesEndAndNeverMakeTheSpreadWorse() {
    long first = Long.getLong("kvorum.seed", 0);
    int tries = Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 10 : 100);
    for (long seed = first; seed < first + tries; seed++) {
      Random random = new Random(seed * 7919);
      String zones = draw(random, "abc-", 3 + random.nextInt(4));
      String nodes = draw(random, "012345".substring(0, zones.length()), 3 + 2 * random.nextInt(2));
      Crowded cluster = new Crowded(seed, random.nextBoolean(), zones, nodes);
      boolean roomEverywhere = random.nextBoolean();
      if (!roomEverywhere) {
        cluster.world.nodes.keySet().stream()
            .filter(node -> !cluster.scheduler.lastNodes.containsValue(node))
            .filter(_ -> random.nextBoolean())
            .forEach(cluster.scheduler.full::add);
      }
      cluster.annotate("10s");
      cluster.run(Duration.ofMinutes(30));
      long attempts = cluster.attempts();
      cluster.run(ENOUGH);

      String what = "seed " + seed + ": " + zones + " " + nodes + " " + cluster.placement();
      assertThat(cluster.attempts()).as(what).isEqualTo(attempts);
      assertThat(cluster.history.settled()).as(what).isTrue();
      if (roomEverywhere) {
        assertThat(cluster.condition()).as(what).isEmpty();
        for (String domains : List.of(zones, "012345")) {
          assertThat(pairs(cluster.placement(), domains))
              .as(what)
              .isLessThanOrEqualTo(pairs(nodes, domains));
        }
      }
    }
  }

  private static String draw(Random random, String letters, int length) {
    StringBuilder text = new StringBuilder();
    random.ints(length, 0, letters.length()).forEach(i -> text.append(letters.charAt(i)));
    return text.toString();
  }

  /** Counts the pairs of members that share a domain. */
  private static int pairs(String nodes, String domains) {
    List<Character> seen = new ArrayList<>();
    int pairs = 0;
    for (int i = 0; i < nodes.length(); i++) {
      char domain = domains.charAt(nodes.charAt(i) - '0');
      pairs += domain == '-' ? 0 : Collections.frequency(seen, domain);
      seen.add(domain);
    }
    return pairs;
  }
}
