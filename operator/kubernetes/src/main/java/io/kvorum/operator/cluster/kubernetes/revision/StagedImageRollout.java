package io.kvorum.operator.cluster.kubernetes.revision;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.cluster.plan.Schedules;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.UpdateSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Rolls a change of the default image out to the clusters in stages. Pure.
 *
 * <p>One chart value changes the repository or digests for all clusters that name no repository.
 * Each of them keeps the image that it last served with until the rollout reaches it. The first
 * cluster by name is the canary, and all others wait until it serves with the new image. Then they
 * follow a few at a time.
 *
 * @param configured the operator's current defaults
 * @param clusters all clusters that the operator manages
 * @param pods the member pods, by {@code NAMESPACE/CLUSTER}
 */
public record StagedImageRollout(
    Defaults configured, List<KvorumCluster> clusters, Map<String, List<Pod>> pods, Instant now) {
  private static final Comparator<KvorumCluster> BY_NAME =
      Comparator.comparing(StagedImageRollout::name);

  static StagedImageRollout of(
      Defaults configured, List<KvorumCluster> clusters, List<Pod> pods, Instant now) {
    return new StagedImageRollout(
        configured,
        clusters,
        pods.stream()
            .collect(
                Collectors.groupingBy(pod ->
                    pod.getMetadata().getNamespace()
                        + "/"
                        + pod.getMetadata().getLabels().get(ClusterKeys.CLUSTER.name()))),
        now);
  }

  /**
   * The defaults with which a cluster's pods are created.
   *
   * @param waitReason why the cluster keeps its previous image, or empty
   */
  record Choice(Defaults defaults, String waitReason) {}

  /**
   * Returns the image that the members last served with, if its repository or digest differs from
   * the configured one.
   */
  static Optional<String> previousImage(
      Defaults configured, KvorumCluster cluster, List<KvorumMember> members, List<Pod> pods) {
    if (!cluster.getSpec().image().repository().isEmpty()) {
      return Optional.empty();
    }
    return KubernetesRevisions.stored(cluster, members)
        .map(record -> record.served().image())
        .or(() ->
            pods.stream()
                .filter(Surroundings::ready)
                .map(StagedImageRollout::image)
                .filter(image -> image.contains(":"))
                .findFirst())
        .filter(image ->
            !MemberPod.image(cluster, configured.withImage(image))
                .equals(MemberPod.image(cluster, configured)));
  }

  /**
   * Chooses between the previous and the configured image.
   *
   * @param previous the result of {@link #previousImage}
   * @param own the cluster's pods
   */
  Choice choose(KvorumCluster cluster, String previous, List<Pod> own) {
    KvorumClusterStatus status = cluster.known();
    boolean begun = status.targetHash().equals(TemplateHash.of(cluster, configured));
    boolean unavailable =
        own.stream()
            .anyMatch(pod ->
                Defaults.repository(image(pod)).equals(Defaults.repository(previous))
                    && Surroundings.imageFault(pod));
    String waitReason = begun || unavailable ? "" : waitReason(cluster);
    return waitReason.isEmpty()
        ? new Choice(configured, "")
        : new Choice(
            configured.withImage(previous), "the members keep " + previous + "; " + waitReason);
  }

  private String waitReason(KvorumCluster cluster) {
    if (!Schedules.open(cluster.getSpec().update().maintenanceWindows(), now)) {
      return "the change waits for a maintenance window";
    }
    String image = MemberPod.image(cluster, configured);
    List<KvorumCluster> others =
        clusters.stream()
            .filter(other -> !other.getMetadata().getUid().equals(cluster.getMetadata().getUid()))
            .sorted(BY_NAME)
            .toList();
    Predicate<KvorumCluster> before =
        other -> BY_NAME.compare(other, cluster) < 0 && isWaiting(other);
    if (pods.values().stream()
        .flatMap(List::stream)
        .anyMatch(pod -> image(pod).equals(image) && Surroundings.ready(pod))) {
      List<KvorumCluster> first =
          others.stream().filter(other -> isRolling(other) || before.test(other)).toList();
      return first.size() < Defaults.CLUSTERS_AT_ONCE
          ? ""
          : first.size()
              + " other clusters are updated first, "
              + name(first.getFirst())
              + " among them";
    }
    return others.stream()
        .filter(other -> MemberPod.image(other, configured).equals(image))
        .filter(other ->
            isRolling(other)
                || before.test(other)
                || podsOf(other).stream().anyMatch(pod -> image(pod).equals(image)))
        .findFirst()
        .map(other ->
            name(other) + " is the first to run " + image + ", and does not serve with it yet")
        .orElse("");
  }

  /** Whether the cluster still runs another image and could start its rolling update now. */
  private boolean isWaiting(KvorumCluster other) {
    boolean eligible =
        other.getSpec().image().repository().isEmpty()
            && !other.getSpec().paused()
            && !other.getSpec().hibernated()
            && other.getMetadata().getDeletionTimestamp() == null
            && other.getStatus() != null
            && other.getStatus().phase() == KvorumClusterStatus.Phase.RUNNING
            && other.getSpec().update().strategy() != UpdateSpec.Strategy.MANUAL
            && Schedules.open(other.getSpec().update().maintenanceWindows(), now);
    return eligible
        && podsOf(other).stream()
            .anyMatch(pod -> !image(pod).equals(MemberPod.image(other, configured)));
  }

  private List<Pod> podsOf(KvorumCluster cluster) {
    return pods.getOrDefault(name(cluster), List.of());
  }

  /** Whether a member is being restarted for a new template, or only some members have it. */
  static boolean isRolling(KvorumCluster cluster) {
    KvorumClusterStatus status = cluster.getStatus();
    if (status == null) {
      return false;
    }
    CurrentAction action = status.currentAction();
    boolean restarting =
        action != null
            && action.type() == CurrentAction.Type.RESTART_MEMBER
            && action.cause().rolling();
    long updated =
        status.members().stream()
            .filter(member -> status.targetHash().equals(member.revisionHash()))
            .count();
    return restarting
        || status.phase() == KvorumClusterStatus.Phase.UPDATING
        || (updated > 0 && updated < status.members().size());
  }

  private static String name(KvorumCluster cluster) {
    return cluster.getMetadata().getNamespace() + "/" + cluster.getMetadata().getName();
  }

  /** Returns the image that the operator asked for, or else that of the pod's container. */
  public static String image(Pod pod) {
    String requested = ClusterKeys.IMAGE.text(pod);
    if (!requested.isEmpty()) {
      return requested;
    }
    return pod.getSpec().getContainers().stream()
        .filter(one -> one.getName().equals(MemberPod.CONTAINER))
        .map(Container::getImage)
        .findFirst()
        .orElse("");
  }
}
