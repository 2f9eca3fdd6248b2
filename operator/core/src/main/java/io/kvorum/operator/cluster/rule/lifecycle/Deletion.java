package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.shared.status.EventReason;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The cluster is being deleted. First the final backup, when one is wanted; then all pods go, the leader's last; nobody is removed from the member list, which would get
 * stuck at the last ones; then claims by policy.
 */
public final class Deletion implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.cluster().getMetadata().getDeletionTimestamp() == null) {
      return false;
    }
    if (situation.currentAction().map(CurrentAction::type).isPresent()) {
      draft.ended();
    }
    if (!FinalBackup.done(situation, draft, "final")) {
      return true;
    }
    draft.progress(Reason.DELETING, "deleting");
    List<PodState> pods = situation.observation().pods();
    List<PodState> left = pods.stream().filter(found -> !found.terminating()).toList();
    Optional<PodState> pod = left.stream().min(Comparator.comparing(found -> led(situation, found)));
    // The leader stops after all others, so that its volume has all that was ever acknowledged.
    boolean last = left.size() == 1 && pods.size() > 1;
    if (pod.isPresent() && !last) {
      draft.act(new Action.DeletePod(pod.get().member(), pod.get().uid(), "ClusterDeleted"));
    } else if (pods.isEmpty()) {
      draft.event(EventReason.DELETING, "", "all members have stopped");
      draft.act(new Action.FinishDeletion());
    }
    draft.requeue(Draft.PROMPT);
    return true;
  }

  /** It leads, or was the last to do so while there was a majority. */
  private static boolean led(Situation situation, PodState pod) {
    return situation.member(pod.member()).map(member -> situation.leads(member) || member.status().role() == Role.LEADER).orElse(false);
  }
}
