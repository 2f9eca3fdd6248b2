package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.Optional;

/** G1: this operator holds its lease. */
public final class HoldsLease implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    return situation.facts().holdsLease() ? Optional.empty() : Optional.of(new Blocked(GuardId.HOLDS_LEASE, "this operator does not hold its Lease"));
  }
}
