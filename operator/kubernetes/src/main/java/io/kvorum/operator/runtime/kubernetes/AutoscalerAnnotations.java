package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.plan.EvictionSafety;
import io.kvorum.operator.plan.MemberView;
import io.kvorum.operator.plan.Moves;
import io.kvorum.operator.plan.Situation;
import io.kvorum.operator.runtime.RefusedException;
import io.kvorum.operator.status.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tells the cluster autoscaler when it may evict a member. By default it evicts no pod of a custom
 * controller. A member that can never move safely gets no annotation, and a value that someone else
 * has set stays.
 */
final class AutoscalerAnnotations {
  static final String SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict";

  /** The value that the operator has set. */
  private static final String OWN = Api.GROUP + "/safe-to-evict";

  private final Writes writes;

  AutoscalerAnnotations(Writes writes) {
    this.writes = writes;
  }

  void apply(Situation situation, List<Pod> pods, List<Refusal> refusals) {
    if (situation.spec().podTemplate().annotations().containsKey(SAFE_TO_EVICT)) {
      return;
    }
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
      Map<String, String> changes = changes(pod, applies ? Boolean.toString(evictable) : "");
      if (!changes.isEmpty()) {
        RefusedException.tolerate(() -> writes.annotate(pod, changes));
      }
    }
  }

  /** Returns the merge patch for the wanted value, which is empty for no annotation. */
  static Map<String, String> changes(Pod pod, String wanted) {
    String present = Surroundings.annotation(pod, SAFE_TO_EVICT);
    Map<String, String> changes = new HashMap<>();
    if (!present.equals(wanted)
        && (present.isEmpty() || present.equals(Surroundings.annotation(pod, OWN)))) {
      changes.put(SAFE_TO_EVICT, wanted.isEmpty() ? null : wanted);
      changes.put(OWN, changes.get(SAFE_TO_EVICT));
    }
    return changes;
  }
}
