package io.kvorum.operator.cluster.desired;

import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** How many voters others may evict. */
public final class Budget {
  private Budget() {}

  /**
   * Counts the voters, and a learner that has caught up. Its pod gets the label of a voter only after its promotion, so until then the others must be a
   * majority of the larger cluster without it.
   */
  public static int voters(Collection<KvorumMember> members) {
    return (int) members.stream().map(KvorumMember::getStatus).filter(Objects::nonNull)
        .filter(status -> status.role() == Role.VOTER || status.role() == Role.LEADER || status.caughtUp() > 0)
        .count();
  }

  /**
   * Keeps a majority of the voters. One voter has no budget: it would only block the drain of its node.
   *
   * @param voters as {@link #voters} counts them
   */
  public static Optional<PodDisruptionBudget> of(KvorumCluster cluster, int voters) {
    if (voters < 2) {
      return Optional.empty();
    }
    return Optional.of(budget(cluster, voters / 2 + 1, "AlwaysAllow"));
  }

  /**
   * Allows no eviction of a voter, ready or not. It asks for one pod more than there are voters, because the pod of a member that was just removed still
   * counts. Kubernetes evaluates {@code maxUnavailable} only for pods whose owner can be scaled.
   */
  public static PodDisruptionBudget withoutEvictions(KvorumCluster cluster, int voters) {
    return budget(cluster, voters + 1, "IfHealthyBudget");
  }

  private static PodDisruptionBudget budget(KvorumCluster cluster, int minAvailable, String unhealthyPods) {
    String name = cluster.getMetadata().getName();
    return new PodDisruptionBudgetBuilder()
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(Names.labels(name))
        .endMetadata()
        .withNewSpec()
        .withNewMinAvailable(minAvailable)
        .withUnhealthyPodEvictionPolicy(unhealthyPods)
        .withNewSelector()
        .withMatchLabels(Map.of(ClusterKeys.CLUSTER.name(), name, ClusterKeys.ROLE.name(), Names.VOTER))
        .endSelector()
        .endSpec()
        .build();
  }
}
