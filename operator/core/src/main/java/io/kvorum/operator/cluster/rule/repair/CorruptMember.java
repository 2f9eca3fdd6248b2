package io.kvorum.operator.cluster.rule.repair;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.shared.status.EventReason;
import java.util.Optional;

/** A member's CORRUPT alarm is raised; it is replaced. */
public final class CorruptMember implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<MemberView> corrupt = situation.members().stream().filter(MemberView::corrupt).findFirst();
    if (corrupt.isEmpty()) {
      return false;
    }
    Optional<Blocked> blocked = Guards.state(situation, Guard.Kind.REMOVE, corrupt.get());
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "replacing the corrupt " + corrupt.get().name());
      return false;
    }
    draft.event(EventReason.CORRUPT_MEMBER, corrupt.get().name(), corrupt.get().name() + " holds different data than the other members and is replaced");
    RemoveMember.begin(situation, draft, corrupt.get(), "", Cause.CORRUPT, false);
    return true;
  }
}
