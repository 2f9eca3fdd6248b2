package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * One cluster, one piece of {@link PlannedWork}, and up to two mistakes at random moments of that
 * work. After each step it checks the following:
 *
 * <ol>
 *   <li>A volume has every acknowledged write.
 *   <li>A revision that never starts has reached at most one member.
 *   <li>The cluster has a quorum. The exception is a pod that somebody else stops while the cluster
 *       has none to spare. The quorum must then return by itself, or after the uncordon if a drain
 *       found no PodDisruptionBudget.
 * </ol>
 *
 * <p>The user corrects nothing for several minutes, and the status must name each mistake by then.
 * After the correction, the cluster must reach its spec.
 */
final class MistakeHistory {
  private static final int STEPS_MAX = 600;
  private static final int UNCORRECTED_STEPS = 80;

  /** This covers the start of a pod, and the repair of a ConfigMap that it waits for. */
  private static final int QUORUM_RETURNS_STEPS = 30;

  final History history;
  final ModelWorld world;

  /** The members that were voters during a reconcile in which their PVC was deleted or gone. */
  final Set<String> votersWithDeletedPvc = new HashSet<>();

  private final PlannedWork work;
  private final List<Mistake> mistakes;
  private final List<Mistake.Made> made = new ArrayList<>();

  /** The conditions and Events since the first mistake, as "type reason message". */
  private final Set<String> reports = new HashSet<>();

  private int absentSteps;
  private int stepsWithoutQuorum;
  private boolean working;
  private boolean corrected;

  MistakeHistory(long seed, PlannedWork work, List<Mistake> mistakes) {
    this.history = new History(seed, work.replicas());
    this.world = history.world;
    this.work = work;
    this.mistakes = mistakes;
    world.scheduler = Optional.of(new ModelScheduler(world, world.random.nextBoolean()));
    world.cluster.getMetadata().setAnnotations(Map.of(ClusterKeys.REBALANCE_AFTER.name(), "10s"));
    if (world.random.nextBoolean()) {
      world.nodes.keySet().retainAll(Set.of("node0", "node1", "node2"));
    }
    if (work == PlannedWork.CA_ROTATION || mistakes.contains(Mistake.DELETED_SECRET)) {
      world.cluster.getMetadata().setNamespace("ns");
      world.trust = Optional.of(new ModelTrust(world));
      history.spec("healing", Map.of());
      history.spec("update", Map.of());
      history.spec(
          "tls",
          Serialization.unmarshal(
              "---\n" + TlsCluster.both("mode: Managed", "Required"), TlsSpec.class));
    }
  }

  /** Starts the cluster, and then the work. */
  void begin() {
    if (work == PlannedWork.BOOTSTRAP) {
      until("a member is created", () -> !world.members.isEmpty());
    } else {
      until("the cluster starts", this::settled);
      world.trust.ifPresent(trust -> trust.connectClient(Names.trust("c")));
    }
    work.begin(history);
    working = true;
  }

  /** Runs the work without a mistake, and returns how many steps it takes. */
  int finish() {
    if (world.cluster.getSpec().hibernated()) {
      return until("all pods stop", world.pods::isEmpty);
    }
    return until("the cluster reaches its spec", this::settled);
  }

  /** Makes the mistakes within so many steps, and then checks what follows. */
  void err(int steps) {
    int first = world.random.nextInt(steps + 1);
    for (Mistake mistake : mistakes) {
      for (int i = made.isEmpty() ? first : world.random.nextInt(8); i > 0; i--) {
        step();
      }
      if (made.isEmpty()) {
        world.events.clear();
        reports.clear();
      }
      made.add(mistake.make(this, draw(List.copyOf(world.members.keySet()))));
      if (mistake == Mistake.DELETED_POD) {
        stepsWithoutQuorum = QUORUM_RETURNS_STEPS;
      }
    }
    for (int i = 0, quiet = 0; i < UNCORRECTED_STEPS && quiet < 4; i += absentSteps > 0 ? 0 : 1) {
      step();
      quiet = absentSteps == 0 && settled() ? quiet + 1 : 0;
    }
    for (Mistake.Made one : made) {
      assertThat(one.named().getAsBoolean())
          .as("the status names %s in %s", one.mistake(), reports)
          .isTrue();
    }
    if (lastCopyIsBeingDeleted()) {
      // A recovery would stop the pod, which is all that keeps this volume.
      assertThat(reported("Progressing", "give up this copy")).as("it is refused").isTrue();
      assertThat(isOnAnotherVolume("")).as("the last copy stays").isTrue();
      return;
    }
    if (lastOfTwoCopiesIsBeingDeleted()) {
      assertThat(reported("OperatorAttention", "Retain"))
          .as("the status says how to save it")
          .isTrue();
      assertThat(isOnAnotherVolume("")).as("the last copy stays").isTrue();
      return;
    }
    history.note("the user corrects the mistakes");
    made.reversed().forEach(one -> one.correction().run());
    if (drainsWithoutBudget()) {
      stepsWithoutQuorum = QUORUM_RETURNS_STEPS;
    }
    recoverIfOneOfTwoVotersIsDestroyed();
    corrected = true;
    history.spec("hibernated", false);
    finish();
  }

  private boolean lastCopyIsBeingDeleted() {
    return work == PlannedWork.QUORUM_RECOVERY
        && !world.store.quorum()
        && world.claims.values().stream().allMatch(claim -> claim.lost || claim.terminating);
  }

  /** One of two voters is destroyed, and only its pod keeps the volume of the other. */
  private boolean lastOfTwoCopiesIsBeingDeleted() {
    return mistakes.containsAll(List.of(Mistake.ALL_PVCS_DELETED, Mistake.DELETED_POD))
        && world.store.voters() == 2
        && !world.store.quorum();
  }

  /** A growing cluster briefly has two voters. Raft cannot replace either without a recovery. */
  private void recoverIfOneOfTwoVotersIsDestroyed() {
    boolean destroyed = mistakes.containsAll(List.of(Mistake.DELETED_PVC, Mistake.DELETED_POD));
    if (destroyed && world.store.voters() == 2 && !world.store.quorum()) {
      assertThat(reported("OperatorAttention", "recover")).as("the status asks for it").isTrue();
      history.operation(Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
    }
  }

  private boolean settled() {
    return world.cluster.getStatus() != null
        && history.settled()
        && MoveState.of(world.cluster.known()).filter(MoveState::isPending).isEmpty()
        && world.certificates().phase() == Authority.Phase.STABLE;
  }

  private int until(String what, BooleanSupplier reached) {
    for (int steps = 1; steps <= STEPS_MAX; steps++) {
      step();
      if (reached.getAsBoolean()) {
        return steps;
      }
    }
    throw new AssertionError("it never happens that " + what);
  }

  private void step() {
    world.disruptions.tick();
    // Real certificates make a reconcile slow, and their changes take minutes.
    world.tick(world.trust.isPresent() ? 30 : 5);
    if (absentSteps > 0) {
      absentSteps--;
    } else {
      stepsWithoutQuorum--;
      // A recovery or a restore changes the voters during the tick, so they are read after it.
      world.store.list.values().stream()
          .filter(entry -> !entry.learner && world.members.containsKey(entry.name()))
          .map(ModelStore.Entry::name)
          .filter(name -> !world.claims.containsKey(name) || world.claims.get(name).terminating)
          .forEach(votersWithDeletedPvc::add);
      history.reconcile();
      world.cluster.known().conditions().stream()
          .map(condition -> condition.type() + " " + condition.reason() + " " + condition.message())
          .forEach(reports::add);
      world.events.forEach(event -> reports.add("Event " + event.member() + " " + event.message()));
      world.events.clear();
    }
    if (working) {
      check();
    }
  }

  private void check() {
    ModelStore store = world.store;
    assertThat(world.reachedByBadRevision()).as("members with a bad revision").hasSizeLessThan(2);
    if (store.clusterId != 0) {
      assertThat(isOnAnotherVolume("")).as("a volume has every acknowledged write").isTrue();
    }
    if (!stopsAllMembers() && stepsWithoutQuorum <= 0 && (corrected || !drainsWithoutBudget())) {
      assertThat(store.quorum()).as("the cluster has a quorum").isTrue();
    }
  }

  /** A member with a local volume then stays down until the uncordon. */
  private boolean drainsWithoutBudget() {
    return mistakes.containsAll(List.of(Mistake.DRAIN, Mistake.DELETED_BUDGET));
  }

  void stopOperator() {
    absentSteps = 6 + world.random.nextInt(60);
    history.restartOperator();
    world.trust.ifPresent(ModelTrust::restartOperator);
  }

  boolean bootstraps() {
    return work == PlannedWork.BOOTSTRAP;
  }

  boolean stopsAllMembers() {
    return work.stopsAllMembers();
  }

  /** Whether every acknowledged write is on the volume of a member other than this one. */
  boolean isOnAnotherVolume(String member) {
    return world.store.list.values().stream()
        .filter(entry -> !entry.name().equals(member) && hasData(entry.name()))
        .anyMatch(entry -> entry.applied == world.store.index);
  }

  private boolean hasData(String member) {
    return world.claims.containsKey(member) && !world.claims.get(member).lost;
  }

  /** Whether a condition of this type has contained the word since the first mistake. */
  boolean reported(String type, String word) {
    return reports.stream()
        .anyMatch(text -> text.startsWith(type) && text.matches("(?s).*\\b" + word + "\\b.*"));
  }

  /** Whether a condition or an Event has named the member since the first mistake. */
  boolean reported(String member) {
    return reported("", member);
  }

  Map<String, Secret> secrets() {
    return world.trust.orElseThrow().api.secrets;
  }

  <T> T draw(List<T> candidates) {
    return candidates.get(world.random.nextInt(candidates.size()));
  }
}
