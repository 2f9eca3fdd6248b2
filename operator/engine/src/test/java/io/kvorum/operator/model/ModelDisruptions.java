package io.kvorum.operator.model;

import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetSpec;
import io.kvorum.operator.cluster.desired.Budget;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Models drains, which respect the PodDisruptionBudget as the operator last wrote it, and the
 * effect of a missing Service or ConfigMap. The scenario {@code deleted-objects} checks on a real
 * API server that the operator repairs those objects as fast as this model assumes.
 */
final class ModelDisruptions {
  private static final Duration CONFIG_MAP_REPAIR = Duration.ofSeconds(90);

  private final ModelWorld world;
  private final Set<String> draining = new TreeSet<>();
  private final Set<String> labelledVoters = new HashSet<>();
  private Optional<PodDisruptionBudget> budget = Optional.empty();
  private boolean peerServiceMissing;
  private String configMapMissing = "";
  private Instant configMapDue = Instant.EPOCH;

  /** The members whose pods a drain has evicted. */
  final Set<String> evicted = new TreeSet<>();

  ModelDisruptions(ModelWorld world) {
    this.world = world;
  }

  /** Starts a drain, and returns the uncordon. */
  Runnable drain(String node) {
    draining.add(node);
    cordon(node, true);
    return () -> {
      draining.remove(node);
      cordon(node, false);
    };
  }

  private void cordon(String name, boolean cordoned) {
    world.nodes.compute(
        name, (_, node) -> new NodeState(name, node.zone(), true, true, cordoned, false));
  }

  void deleteBudget() {
    budget = Optional.empty();
  }

  void deletePeerService() {
    peerServiceMissing = true;
  }

  void deleteConfigMap(String member) {
    configMapMissing = member;
    configMapDue = world.now.plus(CONFIG_MAP_REPAIR);
  }

  /** Does what a reconcile does before it plans. */
  void applyBase(Observation seen) {
    labelledVoters.clear();
    world.members.forEach((name, member) -> {
      Role role = member.getStatus() == null ? null : member.getStatus().role();
      if (role == Role.VOTER || role == Role.LEADER) {
        labelledVoters.add(name);
      }
    });
    int voters = Budget.voters(world.members.values());
    budget =
        VolumeHealth.tooFewCopies(new Situation(seen))
            ? Optional.of(Budget.withoutEvictions(world.cluster, voters))
            : Budget.of(world.cluster, voters);
    peerServiceMissing = false;
    if (!world.now.isBefore(configMapDue)) {
      configMapMissing = "";
    }
  }

  /** Running members keep their connections and their files, so only a start has to wait. */
  void tick() {
    world.pods.forEach((name, pod) -> {
      boolean drained = draining.contains(pod.node);
      // A pod whose local volume is on the cordoned node stays pending.
      boolean pending = drained && evicted.contains(name) && pod.notReadyFor > 0;
      if (pod.notReadyFor > 0 && (pending || peerServiceMissing || name.equals(configMapMissing))) {
        pod.notReadyFor++;
      }
      if (drained && !pending && pod.goneIn < 0 && budgetAllows(name)) {
        pod.goneIn = 2;
        evicted.add(name);
      }
    });
  }

  private boolean budgetAllows(String member) {
    if (budget.isEmpty() || !labelledVoters.contains(member)) {
      return true;
    }
    PodDisruptionBudgetSpec spec = budget.get().getSpec();
    long spare =
        labelledVoters.stream().filter(world.store::up).count()
            - spec.getMinAvailable().getIntVal();
    return world.store.up(member)
        ? spare > 0
        : spare >= 0 || spec.getUnhealthyPodEvictionPolicy().equals("AlwaysAllow");
  }
}
