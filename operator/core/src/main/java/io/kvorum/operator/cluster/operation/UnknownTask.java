package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.KvorumOperation;
import java.util.Optional;

/** An operation without a task that this release knows. It never runs. */
record UnknownTask(KvorumOperation operation) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.NONE, Repetition.NEVER);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return Optional.empty();
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    return Optional.of("an operation must have exactly one task, such as restart or compact");
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    throw new IllegalStateException("the operation " + name() + " has no task");
  }
}
