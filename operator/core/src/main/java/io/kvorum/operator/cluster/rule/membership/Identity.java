package io.kvorum.operator.cluster.rule.membership;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import java.util.Optional;

/** Members answer for different clusters, or somebody votes whom nobody knows. Everything freezes until a person has looked. */
public final class Identity implements Rung {
  /** What is wrong. */
  public enum Problem {
    SPLIT_BRAIN,
    FOREIGN_MEMBER
  }

  /** What is wrong with the identity, and words for it. */
  public record Finding(Problem problem, String message) {}

  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<Finding> finding = find(situation);
    if (finding.isEmpty()) {
      return false;
    }
    String problem = Api.word(finding.get().problem());
    if (situation.status().condition("ClusterIdentityConsistent").filter(told -> told.reason().equals(problem)).isEmpty()) {
      draft.event(EventReason.IDENTITY_BROKEN, "", finding.get().message());
    }
    draft.progress(Reason.FROZEN, finding.get().message());
    return true;
  }

  /** The first thing that is wrong. A quorum recovery and a restore change the identity on purpose. */
  public static Optional<Finding> find(Situation situation) {
    if (situation.recovering()) {
      return Optional.empty();
    }
    long expected = situation.clusterId() != 0
        ? situation.clusterId() : situation.members().stream().flatMap(member -> member.answer().stream()).mapToLong(answer -> answer.clusterId()).findFirst().orElse(0);
    Optional<MemberView> other = situation.members().stream()
        .filter(member -> member.answer().map(answer -> answer.clusterId() != 0 && answer.clusterId() != expected).orElse(false)).findFirst();
    if (other.isPresent()) {
      return Optional.of(new Finding(Problem.SPLIT_BRAIN, other.get().name() + " belongs to cluster " + Api.id(other.get().answer().orElseThrow().clusterId())
          + " instead of " + Api.id(expected)));
    }
    Optional<String> disagreement = situation.observation().store().disagreement();
    if (disagreement.isPresent()) {
      return Optional.of(new Finding(Problem.SPLIT_BRAIN, disagreement.get()));
    }
    return situation.strangers().stream().filter(entry -> !entry.learner() && MissingMembers.nameOf(situation, entry).isEmpty()).findFirst().map(Identity::stranger);
  }

  private static Finding stranger(ListedMember entry) {
    return new Finding(Problem.FOREIGN_MEMBER, "the member list has a voter that the operator did not add: " + Api.id(entry.id()) + " at " + entry.peerUrls());
  }
}
