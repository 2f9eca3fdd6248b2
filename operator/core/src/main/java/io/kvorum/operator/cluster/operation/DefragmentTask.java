package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.Defragment;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Releases the unused disk space of the named voters, or of all. */
record DefragmentTask(KvorumOperation operation, KvorumOperationSpec.Defragment request)
    implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.DISRUPTS, Repetition.ALWAYS);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return Optional.of("unused disk space was released")
        .filter(_ -> Tasks.procedureSucceeded(situation, this));
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    return voters(situation).containsAll(request.members())
        ? Optional.empty()
        : Optional.of("not all of " + request.members() + " are voters");
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    Set<String> members =
        Set.copyOf(request.members().isEmpty() ? voters(situation) : request.members());
    Optional<Blocked> guards =
        situation.voters().stream()
            .filter(voter -> !situation.leads(voter) || situation.voterCount() == 1)
            .findFirst()
            .flatMap(voter -> Guards.all(situation, Guard.Kind.RESTART, voter));
    return Tasks.begin(
        this,
        guards,
        draft,
        () -> Defragment.begin(situation, draft, members, name(), "operation"));
  }

  private static List<String> voters(Situation situation) {
    return situation.voters().stream().map(MemberView::name).toList();
  }
}
