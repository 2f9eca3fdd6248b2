package io.kvorum.operator.cluster.rule.membership;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.VictimChoice;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction.Cause;
import java.util.Optional;

/** More voters than wanted, so one leaves. */
public final class ScaleDown implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.voterCount() <= situation.wantedVoters()) {
      return false;
    }
    MemberView victim = VictimChoice.choose(situation).orElse(null);
    if (victim == null) {
      return false;
    }
    if (!situation.mayBegin()) {
      draft.blocked(new Blocked(GuardId.BACKOFF, "the last change failed; the next attempt starts at " + situation.status().memory().retryAfter()), "removing a member");
      return true;
    }
    Optional<Blocked> blocked = Guards.all(situation, Guard.Kind.REMOVE, victim);
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "removing " + victim.name());
      return true;
    }
    RemoveMember.begin(situation, draft, victim, "", Cause.SCALE_DOWN, false);
    return true;
  }
}
