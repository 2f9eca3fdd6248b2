package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.Optional;

/** G2: every remaining voter answered this pass. */
public final class EveryoneAnswered implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    return disruption.reliedOn(situation).stream()
        .filter(voter -> voter.answer().isEmpty())
        .findFirst()
        .map(voter -> new Blocked(GuardId.ALL_VOTERS_ANSWER, voter.name() + " did not respond"));
  }
}
