package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.shared.status.EventReason;
import java.util.Comparator;
import java.util.Optional;

/**
 * Hibernated. After the final backup, when one is wanted, followers stop first, the leader last; volumes and member objects stay. Waking is the start of
 * missing pods in {@link QuorumLoss}.
 */
public final class Hibernation implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (!situation.hibernating()) {
      return false;
    }
    if (!draft.memory().hibernated() && !FinalBackup.done(situation, draft, "hibernate")) {
      return true;
    }
    Optional<PodState> next = situation.observation().pods().stream()
        .filter(pod -> !pod.terminating())
        .min(Comparator.comparing(pod -> situation.member(pod.member()).map(situation::leads).orElse(false)));
    boolean asleep = situation.observation().pods().isEmpty();
    draft.progress(Reason.HIBERNATING, asleep ? "hibernated" : "stopping the members");
    if (!asleep) {
      draft.requeue(Draft.PROMPT);
    }
    if (asleep && !draft.memory().hibernated()) {
      draft.event(EventReason.HIBERNATED, "", "all members have stopped, their volumes are kept");
    }
    draft.memory().hibernated(asleep || draft.memory().hibernated());
    next.ifPresent(pod -> draft.act(new Action.DeletePod(pod.member(), pod.uid(), "Hibernated")));
    return true;
  }
}
