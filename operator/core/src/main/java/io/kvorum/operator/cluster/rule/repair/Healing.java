package io.kvorum.operator.cluster.rule.repair;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.operation.Operations;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.HealingSpec;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.Optional;

/**
 * Repairs unhealthy voters, the most urgent repair first.
 *
 * <ol>
 *   <li>A voter that is due for it is replaced (see {@link Replacement}), and so is a faulty one
 *       that the user names.
 *   <li>A voter that has a volume and no pod gets a pod at once.
 *   <li>An unhealthy voter gets a new pod every {@code recreateAfter}, at most {@code maxAttempts}
 *       times. That is pointless on a node that does not respond, where no pod can be stopped.
 * </ol>
 *
 * <p>Only the time without progress counts (see {@link MemberProgress}).
 */
public final class Healing implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.voters().stream().anyMatch(MemberView::broken)) {
      draft.requeue(Draft.PROMPT);
    }
    return new Replacement().decide(situation, draft)
        || Operations.replaceUnhealthy(situation, draft)
        || startMissingPod(situation, draft)
        || recreatePod(situation, draft, "");
  }

  private static boolean startMissingPod(Situation situation, Draft draft) {
    for (MemberView voter : situation.voters()) {
      if (voter.pod().isEmpty() && !voter.volumeLost()) {
        draft.event(
            EventReason.POD_RECREATED,
            voter.name(),
            voter.name() + " had no pod and gets a new one");
        draft.act(
            new Action.StartPod(
                voter.name(),
                situation.initialPeers(),
                voter.spec().clusterToken(),
                StartMode.EXISTING));
        return true;
      }
    }
    return false;
  }

  /** Restarts the first voter that is due for a new pod, except the named one. */
  public static boolean recreatePod(Situation situation, Draft draft, String except) {
    for (MemberView voter : situation.voters()) {
      if (!voter.name().equals(except)
          && isDue(situation, voter, draft.member(voter.name()))
          && restart(situation, voter, draft)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isDue(Situation situation, MemberView voter, KvorumMemberStatus status) {
    Optional<PodState> pod = voter.pod().filter(found -> !found.terminating());
    boolean pointless =
        voter.volumeLost()
            || voter.podHoldsVolume()
            || voter.damaged()
            || voter.unreachable()
            || Replacement.hasTemplateFault(voter);
    if (!voter.broken() || pod.isEmpty() || pointless || status.unhealthySince().isEmpty()) {
      return false;
    }
    HealingSpec healing = situation.spec().healing();
    // Attempts that are overdue, for example after a pause, must not follow each other at once.
    Duration age = Duration.between(pod.get().createdAt(), situation.at());
    boolean hadItsChance =
        status.attempts() == 0 || age.compareTo(healing.untilRecreate().dividedBy(2)) >= 0;
    return hadItsChance
        && status.attempts() < healing.maxAttempts()
        && MemberProgress.stalledFor(situation, voter, status.unhealthySince())
                .compareTo(healing.untilRecreate().multipliedBy(status.attempts() + 1L))
            >= 0;
  }

  private static boolean restart(Situation situation, MemberView voter, Draft draft) {
    if (RestartOrder.serves(situation, voter)) {
      Optional<Blocked> blocked = Guards.state(situation, Guard.Kind.RESTART, voter);
      if (blocked.isPresent()) {
        draft.blocked(blocked.get(), "restarting " + voter.name());
        return false;
      }
    }
    draft.attempted(voter.name());
    RestartMember.begin(situation, draft, voter, Cause.UNHEALTHY);
    return true;
  }
}
