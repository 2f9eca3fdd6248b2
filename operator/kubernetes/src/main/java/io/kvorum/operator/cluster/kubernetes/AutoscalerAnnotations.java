package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.plan.EvictionSafety;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Moves;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Tells the cluster autoscaler when it may evict a member. By default it evicts no pod of a custom
 * controller. A member that can never move safely gets no annotation, and a value that someone else
 * has set stays. Karpenter evicts any pod by default, so it is told when it must not. It obeys that
 * even on a node that it is already deleting, which a single member would hold forever.
 */
final class AutoscalerAnnotations {
  static final String SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict";

  static final String DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt";

  private final Writes writes;

  AutoscalerAnnotations(Writes writes) {
    this.writes = writes;
  }

  void apply(
      Situation situation,
      List<Pod> pods,
      List<Refusal> refusals,
      Function<String, Optional<Node>> nodes) {
    Map<String, String> fromSpec = situation.spec().podTemplate().annotations();
    boolean safe =
        EvictionSafety.isSafe(situation)
            && refusals.stream()
                .noneMatch(refusal -> refusal.text().contains("PodDisruptionBudget"));
    Moves moves = new Moves(situation);
    for (Pod pod : pods) {
      Optional<MemberView> member = situation.member(pod.getMetadata().getName());
      boolean applies =
          EvictionSafety.isRedundant(situation)
              && !member.map(moves::reachable).orElse(Set.of()).isEmpty();
      boolean evictable = safe && member.filter(moves::hasSpareNode).isPresent();
      Map<String, String> changes = new HashMap<>();
      if (!fromSpec.containsKey(SAFE_TO_EVICT)) {
        changes.putAll(changes(pod, applies ? Boolean.toString(evictable) : ""));
      }
      if (!fromSpec.containsKey(DO_NOT_DISRUPT)) {
        boolean mustLeave =
            situation.spec().replicas() == 1
                && Optional.ofNullable(pod.getSpec().getNodeName())
                    .flatMap(nodes)
                    .filter(Node::isMarkedForDeletion)
                    .isPresent();
        changes.putAll(karpenterChanges(pod, safe || mustLeave));
      }
      if (!changes.isEmpty()) {
        RefusedException.tolerate(() -> writes.annotate(pod, changes));
      }
    }
  }

  /** Returns the merge patch for the wanted value, which is empty for no annotation. */
  static Map<String, String> changes(Pod pod, String wanted) {
    return changes(pod, SAFE_TO_EVICT, ClusterKeys.SAFE_TO_EVICT.name(), wanted);
  }

  private static Map<String, String> changes(Pod pod, String key, String own, String wanted) {
    String present = Surroundings.annotation(pod, key);
    Map<String, String> changes = new HashMap<>();
    if (!present.equals(wanted)
        && (present.isEmpty() || present.equals(Surroundings.annotation(pod, own)))) {
      changes.put(key, wanted.isEmpty() ? null : wanted);
      changes.put(own, changes.get(key));
    }
    return changes;
  }

  static Map<String, String> karpenterChanges(Pod pod, boolean safe) {
    return changes(pod, DO_NOT_DISRUPT, ClusterKeys.DO_NOT_DISRUPT.name(), safe ? "" : "true");
  }
}
