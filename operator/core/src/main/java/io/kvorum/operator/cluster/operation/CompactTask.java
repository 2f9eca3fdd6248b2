package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.ActionParameters.Compaction;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.procedure.Once;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.Optional;

/** Removes the history before a revision. */
record CompactTask(KvorumOperation operation, KvorumOperationSpec.Compact request) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.NONE, Repetition.ON_REQUEST);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return Optional.of("").filter(_ -> Tasks.procedureSucceeded(situation, this));
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    return Optional.of("a standby cannot be compacted by itself; compact its source")
        .filter(_ -> StandbyFacts.readOnly(situation));
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    long newest =
        situation.leading().flatMap(MemberView::answer).map(MemberAnswer::revision).orElse(1L);
    long revision = request.revision() == null ? newest : request.revision();
    CurrentAction action =
        Steps.begin(
            Type.COMPACT,
            "",
            Once.DO,
            situation.at(),
            deadline(),
            name(),
            "compaction up to revision " + revision);
    return Tasks.once(situation, this, new Compaction(revision).into(action), draft);
  }
}
