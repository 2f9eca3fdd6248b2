package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.plan.EvictionSafety;
import io.kvorum.operator.plan.Situation;
import io.kvorum.operator.runtime.RefusedException;
import io.kvorum.operator.status.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells the cluster autoscaler when it may evict a member. By default it evicts no pod of a custom
 * controller. A member that can never move safely gets no annotation, and a value that someone else
 * has set stays.
 */
final class AutoscalerAnnotations {
  static final String SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict";

  /** The value that the operator has set. */
  private static final String OWN = Api.GROUP + "/safe-to-evict";

  private final KubernetesClient client;
  private final Writes writes;

  /** By the name of the PV, whose node affinity cannot change. */
  private final Map<String, Boolean> movable = new HashMap<>();

  AutoscalerAnnotations(KubernetesClient client, Writes writes) {
    this.client = client;
    this.writes = writes;
  }

  void apply(
      Situation situation,
      List<Pod> pods,
      List<PersistentVolumeClaim> claims,
      List<Refusal> refusals) {
    if (situation.spec().podTemplate().annotations().containsKey(SAFE_TO_EVICT)) {
      return;
    }
    Map<String, String> volumes = new HashMap<>();
    claims.forEach(
        claim ->
            volumes.put(
                claim.getMetadata().getName(), Api.orEmpty(claim.getSpec().getVolumeName())));
    movable.keySet().retainAll(volumes.values());
    boolean safe =
        EvictionSafety.isSafe(situation)
            && refusals.stream()
                .noneMatch(refusal -> refusal.text().contains("PodDisruptionBudget"));
    for (Pod pod : pods) {
      String volume =
          situation
              .member(pod.getMetadata().getName())
              .map(member -> volumes.get(member.spec().volumeClaimName()))
              .orElse("");
      boolean applies =
          EvictionSafety.isRedundant(situation)
              && !volume.isEmpty()
              && movable.computeIfAbsent(volume, this::canMove);
      Map<String, String> changes = changes(pod, applies ? Boolean.toString(safe) : "");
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

  private boolean canMove(String name) {
    return LocalVolumes.read(client, name).filter(LocalVolumes::canMove).isPresent();
  }
}
