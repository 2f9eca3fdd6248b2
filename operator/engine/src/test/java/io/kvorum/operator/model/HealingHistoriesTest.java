package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.NodeState;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * After any sequence of permanent faults that leaves a quorum, each faulty member leaves the
 * cluster within its configured time, and the cluster returns to its full size. Nobody repairs the
 * faults, and rollouts, scaling and operations run at the same time.
 */
@Tag("randomized")
class HealingHistoriesTest {
  private static final int HISTORIES =
      Integer.getInteger("kvorum.histories", Boolean.getBoolean("kvorum.quick") ? 4 : 60);
  private static final long FIRST = Long.getLong("kvorum.seed", 1);
  private static final int REPLACE_AFTER_SECONDS = 90;

  /** Covers an election, draining clients and the removal of the other faulty members. */
  private static final int REMOVAL_SECONDS = 45;

  /** Covers creating or restarting one member and letting it catch up. */
  private static final int SECONDS_PER_MEMBER = 25;

  private static final int TROUBLE_SECONDS = 300;

  private enum Fault {
    DEAD_NODE(REPLACE_AFTER_SECONDS),
    CRASH_LOOP(REPLACE_AFTER_SECONDS),
    DAMAGED_DATA(0),
    LOST_VOLUME(0);

    private final int waitSeconds;

    Fault(int waitSeconds) {
      this.waitSeconds = waitSeconds;
    }
  }

  @Test
  void theClusterIsWholeAgainWithinTheConfiguredTimes() {
    Set<Fault> seen = EnumSet.noneOf(Fault.class);
    for (long seed = FIRST; seed < FIRST + HISTORIES; seed++) {
      Run run = new Run(seed);
      try {
        run.check();
        run.cover(Fault.values()[Math.floorMod(seed, Fault.values().length)]);
        seen.addAll(run.seen);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            "seed "
                + seed
                + ": "
                + e.getMessage()
                + "\n"
                + run.history.tail(Integer.getInteger("kvorum.tail", 40)),
            e);
      }
    }
    assertThat(seen)
        .as("the faults that occurred")
        .hasSizeGreaterThanOrEqualTo(Math.min(HISTORIES, Fault.values().length));
  }

  private static final class Run {
    private final Random random;
    private final History history;
    private final ModelWorld world;
    private final Set<Fault> seen = EnumSet.noneOf(Fault.class);
    private final Map<String, Instant> deadlines = new TreeMap<>();

    Run(long seed) {
      this.random = new Random(new SplittableRandom(seed).nextLong());
      this.history = new History(seed, List.of(3, 5, 5, 7).get(random.nextInt(4)));
      this.world = history.world;
    }

    void check() {
      for (int node = world.nodes.size(); node < 40; node++) {
        world.nodes.put(
            "node" + node,
            new NodeState("node" + node, "zone" + node % 3, true, true, false, false));
      }
      history.spec(
          "healing", Map.of("recreateAfter", "40s", "replaceAfter", REPLACE_AFTER_SECONDS + "s"));
      // The default, which is far longer than this test: no deadline of a procedure comes to help.
      history.spec("update", Map.of("minReadySeconds", 2, "progressDeadlineSeconds", 1800));
      assertThat(history.until(400, history::settled)).as("the cluster starts").isTrue();
      for (int second = 0; second < TROUBLE_SECONDS; second++) {
        if (random.nextInt(30) == 0) {
          request();
        }
        if (random.nextInt(20) == 0) {
          inject(List.of(Fault.values()).get(random.nextInt(Fault.values().length)));
        }
        pass();
      }
      awaitWhole();
    }

    /** Adds a fault that the history has not drawn, so that consecutive seeds cover all kinds. */
    void cover(Fault fault) {
      if (seen.contains(fault)) {
        return;
      }
      for (int second = 0; second < TROUBLE_SECONDS && !seen.contains(fault); second++) {
        inject(fault);
        pass();
      }
      assertThat(seen).contains(fault);
      awaitWhole();
    }

    private void awaitWhole() {
      // Each member may have to be replaced, and to be restarted for a rollout and an operation.
      int seconds =
          REPLACE_AFTER_SECONDS
              + REMOVAL_SECONDS
              + 3 * world.cluster.getSpec().replicas() * SECONDS_PER_MEMBER;
      for (; seconds > 0 && !history.settled(); seconds--) {
        pass();
      }
      assertThat(history.settled()).as("the cluster is whole again in time").isTrue();
    }

    private void pass() {
      history.pass(1);
      deadlines.keySet().retainAll(world.store.list.keySet());
      deadlines.forEach((name, deadline) ->
          assertThat(world.now).as("the time by which %s has left", name).isBefore(deadline));
    }

    private void request() {
      switch (random.nextInt(4)) {
        case 0 -> world.template = "t" + world.now.getEpochSecond();
        case 1 -> history.spec("replicas", Math.min(7, world.cluster.getSpec().replicas() + 2));
        case 2 -> history.operation(Map.of("defragment", Map.of()));
        default -> {
          if (world.operations.values().stream()
              .noneMatch(one -> one.getSpec().restart() != null)) {
            history.operation(Map.of("restart", Map.of("reason", "a new kernel")));
          }
        }
      }
    }

    private void inject(Fault fault) {
      List<String> candidates =
          world.store.list.keySet().stream()
              .filter(name -> world.pods.containsKey(name) && !deadlines.containsKey(name))
              .toList();
      String name = candidates.get(random.nextInt(candidates.size()));
      ModelWorld.Pod pod = world.pods.get(name);
      List<String> hit =
          fault == Fault.DEAD_NODE
              ? candidates.stream()
                  .filter(other -> world.pods.get(other).node.equals(pod.node))
                  .toList()
              : List.of(name);
      if (!leavesQuorum(hit) || (fault == Fault.CRASH_LOOP && couldBeTheTemplate(name))) {
        return;
      }
      history.note(fault + " of " + hit);
      seen.add(fault);
      switch (fault) {
        case DEAD_NODE ->
            world.nodes.put(pod.node, new NodeState(pod.node, "", true, false, false, false));
        case CRASH_LOOP -> world.claims.get(name).faulty = true;
        case DAMAGED_DATA -> world.claims.get(name).damaged = true;
        case LOST_VOLUME -> world.claims.get(name).lost = true;
      }
      hit.forEach(
          one -> deadlines.put(one, world.now.plusSeconds(fault.waitSeconds + REMOVAL_SECONDS)));
    }

    /**
     * A member that is being restarted does not count, because its node may be the one that dies.
     */
    private boolean leavesQuorum(List<String> hit) {
      long working =
          world.store.list.values().stream()
              .filter(entry ->
                  !entry.learner && world.store.up(entry.name()) && !hit.contains(entry.name()))
              .count();
      return working > world.store.voters() / 2;
    }

    /** The first member that fails with a new template keeps its volume, and the user decides. */
    private boolean couldBeTheTemplate(String name) {
      ModelWorld.Pod pod = world.pods.get(name);
      return pod.goneIn >= 0
          || world.store.list.values().stream()
              .filter(other ->
                  !other.learner && !other.name().equals(name) && world.store.up(other.name()))
              .noneMatch(other -> world.pods.get(other.name()).hash.equals(pod.hash));
    }
  }
}
