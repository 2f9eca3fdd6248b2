package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.Optional;

/** G3: a majority of voters name the same leader in the same term, and the member list could be read. */
public final class LeaderAgreed implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    if (!situation.listed()) {
      return Optional.of(new Blocked(GuardId.LEADER_AGREED, "the member list could not be read"));
    }
    return situation.leader().isPresent() ? Optional.empty() : Optional.of(new Blocked(GuardId.LEADER_AGREED, "the members do not agree on a leader"));
  }
}
