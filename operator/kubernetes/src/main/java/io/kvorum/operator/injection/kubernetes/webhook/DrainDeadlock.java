package io.kvorum.operator.injection.kubernetes.webhook;

import io.fabric8.kubernetes.api.model.Pod;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Detects a drain that the operator's PodDisruptionBudget would block forever, as on a Kubernetes
 * cluster of one node: this pod's node is cordoned, and no node takes the replica that was evicted
 * first. The pod then reports that it is not ready, and the budget always allows the eviction of
 * such a pod. Not thread-safe.
 */
public final class DrainDeadlock {
  /** How long the other replica may wait for a node before this one gives way. */
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  private final String ownName;
  private final Predicate<String> cordoned;
  private Optional<Instant> since = Optional.empty();

  /** Creates the check for the pod of this name. The predicate takes the name of a node. */
  public DrainDeadlock(String ownName, Predicate<String> cordoned) {
    this.ownName = ownName;
    this.cordoned = cordoned;
  }

  /** Takes the operator's pods, and returns whether the deadlock has lasted {@link #PATIENCE}. */
  public boolean observe(List<Pod> replicas, Instant now) {
    boolean blocked =
        replicas.stream().anyMatch(DrainDeadlock::unschedulable)
            && replicas.stream()
                .anyMatch(pod ->
                    pod.getMetadata().getName().equals(ownName)
                        && cordoned.test(pod.getSpec().getNodeName()));
    since = blocked ? Optional.of(since.orElse(now)) : Optional.empty();
    return since.filter(begin -> !now.isBefore(begin.plus(PATIENCE))).isPresent();
  }

  private static boolean unschedulable(Pod pod) {
    return pod.getStatus() != null
        && pod.getStatus().getConditions().stream()
            .anyMatch(one ->
                one.getType().equals("PodScheduled") && "Unschedulable".equals(one.getReason()));
  }
}
