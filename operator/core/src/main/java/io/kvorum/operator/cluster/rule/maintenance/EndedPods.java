package io.kvorum.operator.cluster.rule.maintenance;

import io.kvorum.operator.cluster.guard.PodStopCheck;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.Optional;

/**
 * Deletes a pod that was evicted, was rejected by its node or has terminated, because it will never
 * run again. This takes precedence over any running procedure, and another rule then starts a new
 * pod on the same volume. A pod that terminates immediately is replaced only every few seconds.
 */
public final class EndedPods implements Rung {
  static final Duration PAUSE = Duration.ofSeconds(10);

  @Override
  public boolean decide(Situation situation, Draft draft) {
    return !situation.hibernating() && delete(situation, draft);
  }

  /**
   * Returns whether this reconcile deletes a pod.
   *
   * @return whether one is deleted in this pass
   */
  static boolean delete(Situation situation, Draft draft) {
    Optional<PodState> found =
        situation.observation().pods().stream()
            .filter(pod -> pod.ended() && !pod.restored() && !pod.terminating())
            .filter(pod -> mayStop(situation, pod))
            .findFirst();
    if (found.isEmpty()) {
      return false;
    }
    draft.requeue(Draft.PROMPT);
    PodState pod = found.get();
    if (Duration.between(pod.createdAt(), situation.at()).compareTo(PAUSE) < 0) {
      return false;
    }
    String why =
        "the pod of "
            + pod.member()
            + " has ended ("
            + pod.waitingReason()
            + "): creating another one on the same volume";
    draft.progress(situation.clusterId() == 0 ? Reason.BOOTSTRAPPING : Reason.RECREATING, why);
    draft.event(EventReason.POD_RECREATED, pod.member(), why);
    draft.act(new Action.DeletePod(pod.member(), pod.uid(), "Ended"));
    return true;
  }

  /** A refused deletion would keep the rules below from replacing the member. */
  private static boolean mayStop(Situation situation, PodState pod) {
    return situation
        .member(pod.member())
        .flatMap(member -> PodStopCheck.refusal(situation, member))
        .isEmpty();
  }
}
