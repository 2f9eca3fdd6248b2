package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.CurrentAction;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumClusterStatus;
import io.kvorum.operator.api.KvorumMember;
import io.kvorum.operator.api.UpdateSpec;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.TemplateHash;
import io.kvorum.operator.plan.Rollout;
import io.kvorum.operator.plan.Schedules;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Which image the members of a cluster run that names no repository: the installation's, whose
 * repository or digests one value changes for all clusters at once. So members stay with the one
 * that they last served with until it is their cluster's turn: one cluster alone is the first to
 * run a new image, by name, and while it does not serve with it all others stay as they are; then a
 * few at a time follow. Pure.
 *
 * @param configured what the installation says now
 * @param clusters all that this operator looks after
 * @param pods the members' of all of them, by {@code NAMESPACE/CLUSTER}
 */
record StagedImageRollout(
    Defaults configured, List<KvorumCluster> clusters, Map<String, List<Pod>> pods, Instant now) {
  /** Annotation of KvorumMembers: the image that it last served with. */
  static final String LAST_IMAGE = Api.GROUP + "/last-image";

  private static final Comparator<KvorumCluster> BY_NAME =
      Comparator.comparing(StagedImageRollout::name);

  static StagedImageRollout of(
      Defaults configured, List<KvorumCluster> clusters, List<Pod> pods, Instant now) {
    return new StagedImageRollout(
        configured,
        clusters,
        pods.stream()
            .collect(
                Collectors.groupingBy(
                    pod ->
                        pod.getMetadata().getNamespace()
                            + "/"
                            + pod.getMetadata().getLabels().get(Names.CLUSTER))),
        now);
  }

  /**
   * What a cluster's pods are made with now.
   *
   * @param waitReason whose turn is first; empty when nothing is waited for
   */
  record Choice(Defaults defaults, String waitReason) {}

  /**
   * The image that a cluster's members last served with, when it is not from where the installation
   * says now; empty when there is nothing to choose.
   */
  static Optional<String> previousImage(
      Defaults configured, KvorumCluster cluster, List<KvorumMember> members, List<Pod> pods) {
    if (!cluster.getSpec().image().repository().isEmpty()) {
      return Optional.empty();
    }
    return members.stream()
        .map(
            member ->
                servingImage(member, pods)
                    .orElseGet(() -> Surroundings.annotation(member, LAST_IMAGE)))
        .filter(
            image ->
                !image.isEmpty()
                    && !MemberPod.image(cluster, defaultsFor(configured, image))
                        .equals(MemberPod.image(cluster, configured)))
        .findFirst();
  }

  /** What the installation would say if this image was from where it has them. */
  static Defaults defaultsFor(Defaults configured, String image) {
    int at = image.indexOf('@');
    String tagged = at < 0 ? image : image.substring(0, at);
    String version = tagged.substring(tagged.lastIndexOf(':') + 1);
    Map<String, String> digests = new HashMap<>(configured.imageDigests());
    if (!repository(image).equals(configured.imageRepository())) {
      digests.clear();
    }
    digests.remove(version);
    if (at >= 0) {
      digests.put(version, image.substring(at + 1));
    }
    return new Defaults(
        repository(image),
        configured.clusterDomain(),
        digests,
        configured.pullSecrets(),
        configured.assignedUsers(),
        configured.architecture(),
        configured.agentImage());
  }

  private static String repository(String image) {
    String tagged = image.replaceFirst("@.*", "");
    return tagged.substring(0, Math.max(0, tagged.lastIndexOf(':')));
  }

  /** The image that this member serves with at the moment. */
  static Optional<String> servingImage(KvorumMember member, List<Pod> pods) {
    return servingImage(
        pods.stream()
            .filter(pod -> pod.getMetadata().getName().equals(member.getMetadata().getName()))
            .toList());
  }

  /** The image of the first of these that serves. */
  static Optional<String> servingImage(List<Pod> pods) {
    return pods.stream()
        .filter(Surroundings::ready)
        .map(StagedImageRollout::image)
        .filter(image -> !repository(image).isEmpty())
        .findFirst();
  }

  /**
   * @param previous as {@link #previousImage} found it
   * @param own the cluster's pods
   */
  Choice choose(KvorumCluster cluster, String previous, List<Pod> own) {
    KvorumClusterStatus status =
        cluster.getStatus() == null ? KvorumClusterStatus.EMPTY : cluster.getStatus();
    boolean begun = status.targetHash().equals(TemplateHash.of(cluster, configured));
    boolean unavailable =
        own.stream()
            .anyMatch(
                pod ->
                    repository(image(pod)).equals(repository(previous))
                        && Surroundings.imageFault(pod));
    String waitReason = begun || unavailable ? "" : waitReason(cluster);
    return waitReason.isEmpty()
        ? new Choice(configured, "")
        : new Choice(
            defaultsFor(configured, previous), "the members keep " + previous + "; " + waitReason);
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
      return first.size() < Rollout.CLUSTERS_AT_ONCE
          ? ""
          : first.size()
              + " other clusters are updated first, "
              + name(first.getFirst())
              + " among them";
    }
    return others.stream()
        .filter(other -> MemberPod.image(other, configured).equals(image))
        .filter(
            other ->
                isRolling(other)
                    || before.test(other)
                    || podsOf(other).stream().anyMatch(pod -> image(pod).equals(image)))
        .findFirst()
        .map(
            other ->
                name(other) + " is the first to run " + image + ", and does not serve with it yet")
        .orElse("");
  }

  /** It could be rolled now, and runs another image than the installation's. */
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

  /**
   * Members are restarted for a new template: one of them now, or some have it and others do not.
   */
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

  /** Returns the image that the operator asked for; pods of earlier releases do not record it. */
  private static String image(Pod pod) {
    String requested = Surroundings.annotation(pod, Names.IMAGE);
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
