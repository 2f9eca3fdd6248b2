package io.kvorum.operator.plan.task;

import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.plan.Draft;
import io.kvorum.operator.plan.Situation;
import io.kvorum.operator.plan.procedure.RestoreInPlace;
import java.util.Optional;

/** Replaces the cluster's data with a backup, as {@link RestoreInPlace} describes. */
public record RestoreInPlaceTask(
    KvorumOperation operation, KvorumOperationSpec.RestoreInPlace request) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.REPLACES_DATA, Repetition.NEVER);
  }

  /** The procedure reports its result itself, when it has seen the restored member lead. */
  @Override
  public Optional<String> result(Situation situation) {
    return Optional.empty();
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    return RestoreInPlace.refusal(situation, request);
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    RestoreInPlace.begin(situation, operation, draft);
    return true;
  }
}
