package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.Optional;

/** G4: all answers carry the latched cluster id. */
public final class SameCluster implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    return situation.members().stream()
        .filter(member -> member.answer().isPresent() && member.answer().get().clusterId() != situation.clusterId())
        .findFirst()
        .map(member -> new Blocked(GuardId.SAME_CLUSTER, member.name() + " reports another cluster ID"));
  }
}
