package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.util.List;
import java.util.Optional;

/**
 * G10 for pods: the operator does not stop a voter whose data would vanish with its pod. Such a
 * member must leave the cluster first, and the guards of a removal count the remaining copies.
 *
 * <p>{@code Planner} checks every plan here, whichever rule has made it. The executor checks again
 * with a PVC that it has just read. Only the deletion of the whole cluster is exempt.
 */
public final class PodStopCheck {
  private PodStopCheck() {}

  /** Returns why the member's pod must stay, or empty if it may be deleted. */
  public static Optional<String> refusal(Situation situation, MemberView member) {
    // Without a member list, a learner may have been promoted or may hold the last copy.
    boolean counts = situation.listed() ? member.voter(true) : member.status().role() != null;
    boolean madeFromBackup =
        situation
            .currentAction()
            .filter(action -> action.type() == Type.RESTORE_IN_PLACE)
            .filter(action -> action.member().equals(member.name()))
            .isPresent();
    if (!member.podHoldsVolume()
        || !counts
        || madeFromBackup
        || situation.cluster().isMarkedForDeletion()) {
      return Optional.empty();
    }
    return Optional.of(
        VolumeHealth.describe(member)
            + ", so the member could not start again; wait until it is replaced, or delete its pod"
            + " yourself to give up this copy of the data");
  }

  /** Returns the first refusal among the pods that the plan stops, now or in its next steps. */
  public static Optional<String> refusal(Situation situation, Plan plan) {
    return stopped(situation, plan).stream()
        .flatMap(member -> refusal(situation, member).stream())
        .findFirst();
  }

  private static List<MemberView> stopped(Situation situation, Plan plan) {
    Optional<CurrentAction> procedure = plan.currentAction();
    boolean stopsAll =
        procedure
            .filter(one -> one.type() == Type.RECOVER_QUORUM)
            .filter(one -> one.member().isEmpty())
            .isPresent();
    Action action = plan.action().orElse(null);
    boolean preparesRestart =
        action instanceof Action.TransferLeader
            && procedure.filter(one -> one.type() == Type.RESTART_MEMBER).isPresent();
    if (!(action instanceof Action.DeletePod) && !preparesRestart) {
      return List.of();
    }
    return stopsAll ? situation.members() : situation.member(action.member()).stream().toList();
  }

  /**
   * Writes what happens instead of the refused plan into an empty draft. The procedure that wanted
   * the step ends or never begins, and its operation gets the reason.
   */
  public static void refuse(Situation situation, Plan refused, String why, Draft draft) {
    draft.blocked(new Blocked(GuardId.COPIES_REMAIN, why), "stopping a pod");
    refused.currentAction().ifPresent(procedure -> end(situation, procedure, why, draft));
  }

  private static void end(Situation situation, CurrentAction procedure, String why, Draft draft) {
    situation
        .currentAction()
        .filter(running -> running.type() == procedure.type())
        .ifPresent(_ -> draft.ended());
    situation
        .operationOf(procedure)
        .ifPresent(operation ->
            draft.operation(
                operation,
                operation.known().phase() == Phase.PENDING ? Phase.REJECTED : Phase.FAILED,
                "",
                why));
  }
}
