package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.Optional;

/** G7: every remaining voter lags the leader by little. */
public final class SmallLag implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    return disruption.reliedOn(situation).stream()
        .filter(voter -> !situation.caughtUp(voter))
        .findFirst()
        .map(voter -> new Blocked(GuardId.VOTERS_CAUGHT_UP, voter.name() + " lags too far behind the leader"));
  }
}
