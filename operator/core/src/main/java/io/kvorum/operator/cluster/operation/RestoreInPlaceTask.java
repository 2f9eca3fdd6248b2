package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.RestoreInPlace;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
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
    // A second run would discard the writes since the first, and replace the PVC that it has kept.
    return Tasks.growing(situation).stream()
        .filter(other -> request.equals(other.operation().getSpec().restoreInPlace()))
        .findFirst()
        .map(other ->
            "the operation "
                + other.name()
                + " has just restored this backup; to restore it again, wait until that"
                + " operation has ended")
        .or(() -> RestoreInPlace.refusal(situation, request));
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    RestoreInPlace.begin(situation, operation, draft);
    return true;
  }
}
