package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberRepairs;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.List;
import java.util.Optional;

/**
 * The second half of G6: a removal must not delete the last intact copy of a record.
 *
 * <p>Every committed record is on some voter of each quorum. It is therefore enough that the
 * healthy voters without unrepaired damage form a quorum after the removal. One such voter is
 * enough if the user has named the target, which is the way out when several repairs fail at once.
 */
final class IntactCopyRemains implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    if (disruption.kind() != Kind.REMOVE || disruption.target().orElseThrow().volumeLost()) {
      return Optional.empty();
    }
    MemberView target = disruption.target().orElseThrow();
    List<MemberView> healthy =
        disruption.remaining(situation).stream().filter(situation::healthy).toList();
    List<String> damage =
        healthy.stream()
            .flatMap(voter -> MemberRepairs.unrepaired(situation, voter).stream())
            .toList();
    int needed =
        isNamedByUser(situation, target) ? 1 : Situation.quorum(situation.voterCount() - 1);
    if (damage.isEmpty() || healthy.size() - damage.size() >= needed) {
      return Optional.empty();
    }
    return Optional.of(
        new Blocked(
            GuardId.QUORUM_REMAINS,
            target.name()
                + " may hold the last intact copy of a record, because "
                + damage.getFirst()));
  }

  private static boolean isNamedByUser(Situation situation, MemberView target) {
    return target.deletedByUser()
        || situation.observation().operations().stream()
            .filter(operation ->
                operation.getStatus() == null || !operation.getStatus().phase().isFinal())
            .map(operation -> operation.getSpec().replaceMember())
            .anyMatch(wish -> wish != null && wish.member().equals(target.name()));
  }
}
