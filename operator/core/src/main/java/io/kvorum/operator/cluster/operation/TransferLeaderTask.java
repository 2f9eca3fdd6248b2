package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.LeaderChoice;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.TransferLeader;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import java.util.List;
import java.util.Optional;

/** Moves the leadership to the named voter, or to any other one. */
record TransferLeaderTask(KvorumOperation operation, KvorumOperationSpec.TransferLeader request)
    implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.DISRUPTS, Repetition.ALWAYS);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return situation
        .leading()
        .filter(leader ->
            Tasks.procedureSucceeded(situation, this) || leader.name().equals(successor()))
        .map(leader -> leader.name() + " leads");
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    if (successor().isEmpty()) {
      return situation
          .leading()
          .filter(leader -> LeaderChoice.choose(situation, List.of(leader.name())).isEmpty())
          .map(_ -> "no healthy voter could take over");
    }
    boolean suits =
        situation
            .member(successor())
            .filter(member -> member.voter(true) && LeaderChoice.suits(situation, member))
            .isPresent();
    return suits
        ? Optional.empty()
        : Optional.of(successor() + " is not a healthy voter that has caught up with the leader");
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    MemberView leader = situation.leading().orElse(null);
    return leader != null
        && Tasks.begin(
            this,
            Guards.all(situation, Guard.Kind.TRANSFER, leader),
            draft,
            () -> TransferLeader.begin(situation, draft, leader, successor(), name(), "operation"));
  }

  private String successor() {
    return Api.orEmpty(request.to());
  }
}
