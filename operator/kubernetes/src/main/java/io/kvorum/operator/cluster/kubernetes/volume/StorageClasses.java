package io.kvorum.operator.cluster.kubernetes.volume;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelectorBuilder;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.api.model.storage.VolumeAttributesClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import java.net.HttpURLConnection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the members' PVCs with the storage class that the specification names. */
public final class StorageClasses {
  private final KubernetesClient client;
  private final Writes writes;

  public StorageClasses(KubernetesClient client, Writes writes) {
    this.client = client;
    this.writes = writes;
  }

  /**
   * Whether the PVC must be replaced. One that was asked for with the wanted class stays, whatever
   * an admission policy or a restore made of it: its replacement would get the same.
   */
  public static boolean differs(KvorumCluster cluster, PersistentVolumeClaim claim) {
    String wanted = cluster.getSpec().storage().storageClassName();
    return wanted != null
        && !wanted.equals(Objects.requireNonNullElse(claim.getSpec().getStorageClassName(), ""))
        && requested(claim).filter(name -> !name.equals(wanted)).isPresent();
  }

  private static Optional<String> requested(PersistentVolumeClaim claim) {
    return Optional.ofNullable(claim.getMetadata().getAnnotations())
        .map(all -> all.get(ClusterKeys.STORAGE_CLASS.name()));
  }

  /** Annotates the PVCs of earlier releases, under which the class could not change. */
  public void remember(
      KvorumCluster cluster, List<KvorumMember> members, List<PersistentVolumeClaim> claims) {
    String wanted = Objects.requireNonNullElse(cluster.getSpec().storage().storageClassName(), "");
    members.stream()
        .flatMap(member -> claimOf(member, claims))
        .filter(claim -> requested(claim).isEmpty())
        .forEach(claim -> writes.annotate(claim, Map.of(ClusterKeys.STORAGE_CLASS.name(), wanted)));
  }

  /** Whether a volume of the wanted class is needed, and there is no such StorageClass. */
  public boolean missing(
      KvorumCluster cluster, List<KvorumMember> members, List<PersistentVolumeClaim> claims) {
    String wanted = cluster.getSpec().storage().storageClassName();
    boolean needed =
        members.stream()
            .flatMap(member -> claimOf(member, claims))
            .anyMatch(claim ->
                differs(cluster, claim)
                    || claim.getStatus() == null
                    || "Pending".equals(claim.getStatus().getPhase()));
    return needed && isMissing(client, StorageClass.class, wanted);
  }

  /** A PVC with a VolumeAttributesClass that does not exist would never get a volume. */
  public static boolean lacksAttributesClass(KubernetesClient client, KvorumCluster cluster) {
    String wanted = cluster.getSpec().storage().volumeAttributesClassName();
    return isMissing(client, VolumeAttributesClass.class, wanted);
  }

  private static boolean isMissing(
      KubernetesClient client, Class<? extends HasMetadata> kind, String wanted) {
    if (wanted == null || wanted.isEmpty()) {
      return false;
    }
    if (!wanted.matches("[a-z0-9]([-.a-z0-9]*[a-z0-9])?")) {
      return true; // No class has such a name, and it must not become part of a URL.
    }
    try {
      return client.resources(kind).withName(wanted).get() == null;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
        return false; // Without the right to ask, the new member's pending PVC shows it.
      }
      throw e;
    }
  }

  /**
   * Returns the pod of a member that joins, with spread constraints that do not count the member
   * that it replaces. Otherwise the scheduler could put it beside a member that stays, and a volume
   * would tie it to that node or zone for good.
   */
  public static Pod ignoringReplacedMember(
      Pod pod,
      KvorumCluster cluster,
      KvorumMember starting,
      List<KvorumMember> members,
      List<PersistentVolumeClaim> claims,
      Predicate<PersistentVolumeClaim> deleting) {
    Predicate<PersistentVolumeClaim> replaced = deleting.or(claim -> differs(cluster, claim));
    Optional<KvorumMember> next =
        members.stream()
            .filter(member -> votes(member) && claimOf(member, claims).anyMatch(replaced))
            .max(
                Comparator.comparing(
                        (KvorumMember member) -> member.getStatus().role() != Role.LEADER)
                    .thenComparing(member -> member.getSpec().ordinal()));
    boolean surplus =
        !votes(starting)
            && members.stream().filter(StorageClasses::votes).count()
                >= cluster.getSpec().replicas();
    return next.isEmpty() || !surplus ? pod : ignoring(pod, next.get().getSpec().memberName());
  }

  /** Returns the pod with spread constraints that do not count this member. */
  public static Pod ignoring(Pod pod, String member) {
    LabelSelectorRequirement others =
        new LabelSelectorRequirement(ClusterKeys.MEMBER.name(), "NotIn", List.of(member));
    Pod placed = new PodBuilder(pod).build();
    for (TopologySpreadConstraint constraint : placed.getSpec().getTopologySpreadConstraints()) {
      if (constraint.getLabelSelector() != null) {
        constraint.setLabelSelector(
            new LabelSelectorBuilder(constraint.getLabelSelector())
                .addToMatchExpressions(others)
                .build());
      }
    }
    return placed;
  }

  private static boolean votes(KvorumMember member) {
    return member.getStatus() != null
        && (member.getStatus().role() == Role.VOTER || member.getStatus().role() == Role.LEADER);
  }

  public static Stream<PersistentVolumeClaim> claimOf(
      KvorumMember member, List<PersistentVolumeClaim> claims) {
    return claims.stream()
        .filter(claim -> claim.getMetadata().getName().equals(member.getSpec().volumeClaimName()));
  }
}
