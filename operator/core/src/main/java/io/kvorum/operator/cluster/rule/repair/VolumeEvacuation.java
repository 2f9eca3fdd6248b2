package io.kvorum.operator.cluster.rule.repair;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.VictimChoice;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;
import io.kvorum.operator.cluster.rule.membership.ScaleUp;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.shared.status.EventReason;
import java.util.Optional;

/**
 * Replaces the voters whose volume is being deleted, one at a time and while their pods still run.
 *
 * <p>A new member joins before an old one leaves (see {@link Situation#wantedVoters}). A quota or
 * an anti-affinity may leave no room for it. After a failure, the old member therefore leaves
 * first, provided that the sound voters are a quorum or the user has deleted its KvorumMember.
 *
 * <p>It waits for no maintenance window, update strategy or healing delay.
 */
public final class VolumeEvacuation implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (VolumeHealth.deleting(situation).isEmpty()) {
      return false;
    }
    // The new member must be in the client Service before the old one leaves it.
    if (Upkeep.serve(situation, draft, "")) {
      return true;
    }
    for (MemberView voter : situation.voters()) {
      if (hasLostItsTrial(situation, voter)) {
        RestartMember.begin(situation, draft, voter, Cause.TEMPLATE_CHANGED);
        return true;
      }
    }
    MemberView next = VictimChoice.choose(situation).orElseThrow();
    if (situation.voterCount() < situation.wantedVoters() && !leavesFirst(situation, next)) {
      return new ScaleUp().decide(situation, draft);
    }
    if (situation.leads(next) && !situation.mayBegin()) {
      // The transfer of its leadership may be what has failed.
      return false;
    }
    Optional<Blocked> blocked = Guards.all(situation, Guard.Kind.REMOVE, next);
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "replacing " + next.name());
      return false;
    }
    draft.event(
        EventReason.MEMBER_REPLACING,
        next.name(),
        next.name() + " is replaced because its volume is being deleted");
    RemoveMember.begin(situation, draft, next, "", Cause.VOLUME_LOST, false);
    return true;
  }

  /** Such a voter does not start with an unproven change, and so keeps others from joining. */
  private static boolean hasLostItsTrial(Situation situation, MemberView voter) {
    return !situation.outdated(voter)
        && situation.updatedByRestart(voter)
        && !situation.healthy(voter)
        && !RestartOrder.serves(situation, voter)
        && !voter.podHoldsVolume()
        && !voter.unreachable();
  }

  private static boolean leavesFirst(Situation situation, MemberView member) {
    return situation.status().memory().failures() > 0
        && situation.voterCount() >= Math.max(3, situation.spec().replicas())
        && (member.deletedByUser() || !VolumeHealth.tooFewCopies(situation));
  }
}
