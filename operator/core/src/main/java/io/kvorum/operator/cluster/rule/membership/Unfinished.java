package io.kvorum.operator.cluster.rule.membership;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.AddMember;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction.Cause;
import java.util.Optional;

/**
 * A member that does not vote and that no procedure has in hand. Wanted, it is brought to the end of joining (and promoted); else it
 * goes. One that
 * somebody else removed from the member list goes as well.
 */
public final class Unfinished implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<MemberView> found = situation.members().stream().filter(member -> !member.voter(true)).findFirst();
    if (found.isEmpty()) {
      return false;
    }
    MemberView member = found.get();
    boolean wanted = situation.voterCount() < situation.wantedVoters() && !member.deletedByUser() && !member.volumeLost() && !member.volumeDeleting();
    boolean removed = member.listed().isEmpty() && (member.id() != 0 || member.hasRun());
    if (wanted && !removed) {
      AddMember.resume(situation, draft, member.name(), "unfinished");
    } else {
      RemoveMember.begin(situation, draft, member, "", removed ? Cause.REMOVED_FROM_MEMBER_LIST : Cause.ABANDONED, false);
    }
    return draft.current().isPresent() || draft.acts();
  }
}
