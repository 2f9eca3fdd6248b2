package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.member.Spread;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Who goes when there are too many: one whose volume is being deleted, one that the user deleted, a learner, an unhealthy voter, one with unrepaired damage, one of a former storage class, one of an old template, one that no backup is read from, one that shares its zone or
 * node with another, the newest ordinal; the leader only when nobody else could, or when it is the last of a former storage class.
 */
public final class VictimChoice {
  private VictimChoice() {}

  /** The victim among all that the cluster has accepted. */
  public static Optional<MemberView> choose(Situation situation) {
    return order(situation).stream().findFirst();
  }

  /** Those that go before the cluster has the size that is wanted. */
  public static List<MemberView> surplus(Situation situation) {
    int many = Math.max(0, situation.voterCount() - situation.wantedVoters());
    return order(situation).stream().filter(member -> member.voter(true)).limit(many).toList();
  }

  private static List<MemberView> order(Situation situation) {
    List<MemberView> candidates = situation.members().stream().filter(member -> member.listed().isPresent()).toList();
    boolean oneLeft = candidates.stream().filter(MemberView::otherStorageClass).count() == 1;
    // A move is for nothing unless a crowded voter leaves, even if that is the leader or a backup reads from it.
    boolean moved = MoveState.of(situation.status()).equals(Optional.of(MoveState.MOVED)) && candidates.stream().allMatch(member -> situation.healthy(member) && !member.volumeDeleting());
    boolean mandatory = !Spread.requiredKeys(situation.spec()).isEmpty()
        && candidates.stream().allMatch(member -> situation.healthy(member) && member.voter(true) && !member.otherStorageClass());
    Moves moves = new Moves(situation);
    return candidates.stream()
        .sorted(Comparator.comparing(MemberView::volumeDeleting)
            .thenComparing(member -> member.deletedByUser())
            .thenComparing(member -> moved || mandatory ? moves.crowding(member) : 0)
            .thenComparing(member -> !situation.leads(member) || (oneLeft && member.otherStorageClass()))
            .thenComparing(member -> member.listed().get().learner())
            .thenComparing(member -> member.broken())
            .thenComparing(member -> MemberRepairs.unrepaired(situation, member).isPresent())
            .thenComparing(member -> member.otherStorageClass())
            .thenComparing(member -> situation.outdated(member))
            .thenComparing(member -> !situation.backupSource(member))
            .thenComparing(member -> shares(candidates, member))
            .thenComparing(member -> member.spec().ordinal())
            .reversed())
        .toList();
  }

  /** With how many it shares its node, and then its zone. */
  private static long shares(List<MemberView> all, MemberView member) {
    long node = all.stream().filter(other -> other != member && !node(other).isEmpty() && node(other).equals(node(member))).count();
    long zone = all.stream().filter(other -> other != member && !other.zone().isEmpty() && other.zone().equals(member.zone())).count();
    return node * 100 + zone;
  }

  private static String node(MemberView member) {
    return member.pod().map(pod -> pod.node()).orElse("");
  }
}
