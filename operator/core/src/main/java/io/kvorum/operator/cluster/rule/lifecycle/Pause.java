package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.EventReason;

/** Paused. The operator only observes and reports, except that it starts a member that it has just stopped for a restart. */
public final class Pause implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    boolean paused = situation.spec().paused();
    if (paused != draft.memory().paused()) {
      draft.event(paused ? EventReason.PAUSED : EventReason.RESUMED, "", paused ? "paused: the operator changes nothing until spec.paused is false" : "no longer paused: the operator manages the cluster again");
      draft.memory().paused(paused);
    }
    if (paused) {
      situation.currentAction().filter(action -> RestartMember.hasStopped(situation, action)).ifPresent(action -> startAgain(situation, action, draft));
      draft.progress(Reason.PAUSED, "spec.paused is set");
    }
    return paused;
  }

  /** Once the new pod exists, the restart moves to its last step, so that a pod which the user then deletes stays deleted. */
  private static void startAgain(Situation situation, CurrentAction restart, Draft draft) {
    MemberView member = situation.member(restart.member()).orElseThrow();
    if (member.pod().isEmpty()) {
      draft.act(new Action.StartPod(member.name(), member.spec().initialPeers(), member.spec().clusterToken(), StartMode.EXISTING));
    } else {
      draft.current(Steps.to(restart, RestartMember.AWAIT, situation.at()));
    }
  }
}
