package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.CurrentAction;
import java.util.Set;

/**
 * Decides whether the cluster autoscaler may evict members. The PodDisruptionBudget protects the
 * quorum, but it allows the eviction of a member that is not ready, which would lose its progress.
 */
public final class EvictionSafety {
  private static final Set<CurrentAction.Type> HARMLESS =
      Set.of(CurrentAction.Type.COMPACT, CurrentAction.Type.TRANSFER_LEADER);

  private EvictionSafety() {}

  /** Whether the cluster is meant to survive the loss of a member. */
  public static boolean isRedundant(Situation situation) {
    return situation.spec().replicas() >= 3;
  }

  /** Whether the cluster can spare a member now, and the operator would start it again. */
  public static boolean isSafe(Situation situation) {
    return situation.quorumAvailable()
        && situation.voterCount() >= 3
        && situation.healthyVoters().size() == situation.members().size()
        && VolumeHealth.deleting(situation).isEmpty()
        && !situation.spec().paused()
        && !situation.cluster().isMarkedForDeletion()
        && situation.currentAction().map(action -> HARMLESS.contains(action.type())).orElse(true);
  }
}
