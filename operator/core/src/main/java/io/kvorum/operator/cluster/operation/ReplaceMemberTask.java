package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import java.util.Optional;

/** Removes a voter. The rules for scaling then add its successor. */
public record ReplaceMemberTask(
    KvorumOperation operation, KvorumOperationSpec.ReplaceMember request) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.DISRUPTS, Repetition.ON_REQUEST);
  }

  /** Whether the member is a faulty voter, which may be what older operations wait for. */
  public boolean repairs(Situation situation) {
    return voter(situation).filter(MemberView::broken).isPresent();
  }

  @Override
  public Optional<String> result(Situation situation) {
    boolean replaced = removed(situation) && situation.voterCount() >= situation.spec().replicas();
    return replaced ? Optional.of(request.member() + " was replaced") : Optional.empty();
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    if (removed(situation)) {
      return Optional.empty();
    }
    if (voter(situation).isEmpty()) {
      return Optional.of(request.member() + " is not a voter");
    }
    return situation.voterCount() > 1
        ? Optional.empty()
        : Optional.of(
            request.member()
                + " is the only voter; delete its KvorumMember instead, then a second member joins"
                + " before this one is removed");
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    if (removed(situation)) {
      return false;
    }
    MemberView member = voter(situation).orElseThrow();
    Optional<Blocked> guards =
        member.broken()
            ? Guards.state(situation, Guard.Kind.REMOVE, member)
            : Guards.all(situation, Guard.Kind.REMOVE, member);
    return Tasks.begin(
        this,
        guards,
        draft,
        () ->
            RemoveMember.begin(
                situation, draft, member, name(), Cause.OPERATION, request.keepVolume()));
  }

  private boolean removed(Situation situation) {
    return started() && situation.member(request.member()).isEmpty();
  }

  private Optional<MemberView> voter(Situation situation) {
    return situation.member(request.member()).filter(member -> member.voter(true));
  }
}
