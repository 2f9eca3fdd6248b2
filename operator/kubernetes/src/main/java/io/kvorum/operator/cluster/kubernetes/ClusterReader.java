package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.PendingRestores;
import io.kvorum.operator.backups.catalog.RecordedDeltas;
import io.kvorum.operator.cluster.kubernetes.adoption.Adopter;
import io.kvorum.operator.cluster.kubernetes.adoption.AdoptionAnnotations;
import io.kvorum.operator.cluster.kubernetes.operation.RestoredOperations;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.kubernetes.volume.ClaimCopies;
import io.kvorum.operator.cluster.kubernetes.volume.ClaimGrowth;
import io.kvorum.operator.cluster.kubernetes.volume.LocalVolumes;
import io.kvorum.operator.cluster.kubernetes.volume.StorageClasses;
import io.kvorum.operator.cluster.kubernetes.volume.VolumeDeletions;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.RestoreSources;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the pods, PVCs, operations and backups of one cluster, mostly from the informers' caches.
 */
final class ClusterReader {
  /** Only so many PVCs with the newest backups are checked. */
  private static final int BACKUP_CLAIMS_MAX = 8;

  private final KubernetesClient client;
  private final Caches caches;
  private final Clock clock;
  private final ClusterRef target;
  private final LocalVolumes localVolumes;
  private final ClaimGrowth growth;
  private final VolumeDeletions deletions;

  ClusterReader(
      KubernetesClient client,
      Caches caches,
      Clock clock,
      ClusterRef target,
      LocalVolumes localVolumes,
      ClaimGrowth growth) {
    this.client = client;
    this.caches = caches;
    this.clock = clock;
    this.target = target;
    this.localVolumes = localVolumes;
    this.growth = growth;
    this.deletions = new VolumeDeletions(client, caches, clock);
  }

  /** Returns the members' pods. Labels are not enough, because a copy of a pod has them too. */
  List<Pod> pods(List<KvorumMember> members) {
    return caches.pods(target.namespace(), target.name()).stream()
        .filter(pod -> members.stream().anyMatch(member -> Adopter.isPodOf(member, pod)))
        .toList();
  }

  /**
   * Returns the cluster's PVCs. A member's PVC that is not in the cache may be too new or may have
   * lost its label, so it is read from the API server.
   */
  List<PersistentVolumeClaim> claims(KvorumCluster cluster, List<KvorumMember> members) {
    List<PersistentVolumeClaim> claims = new ArrayList<>(labelledClaims(cluster));
    for (KvorumMember member : members) {
      String name = member.getSpec().volumeClaimName();
      if (claims.stream()
          .noneMatch(claim ->
              claim.getMetadata().getName().equals(name)
                  && !ClusterKeys.FORMER_MEMBER_ID.isOn(claim))) {
        claims.removeIf(claim -> claim.getMetadata().getName().equals(name));
        claimNamed(name).map(claim -> Surroundings.labelled(claim, member)).ifPresent(claims::add);
      }
    }
    return claims;
  }

  /**
   * Bypasses the cache until the cluster has an id. Otherwise a PVC that is not cached yet could
   * make the cluster start empty next to its data.
   */
  private List<PersistentVolumeClaim> labelledClaims(KvorumCluster cluster) {
    return AdoptionAnnotations.ofCluster(cluster).isEmpty()
        ? client
            .persistentVolumeClaims()
            .inNamespace(target.namespace())
            .withLabel(ClusterKeys.CLUSTER.name(), target.name())
            .list()
            .getItems()
        : cachedClaims();
  }

  List<PersistentVolumeClaim> cachedClaims() {
    return caches.claims(target.namespace(), target.name());
  }

  List<Node> nodes() {
    return caches.nodes();
  }

  /** Reads a PVC from the API server. */
  Optional<PersistentVolumeClaim> claimNamed(String name) {
    return Optional.ofNullable(
        client.persistentVolumeClaims().inNamespace(target.namespace()).withName(name).get());
  }

  /**
   * Describes the PVCs for the planner. A local volume whose node was deleted is reported as Lost.
   */
  List<ClaimState> claimStates(
      KvorumCluster cluster,
      List<KvorumMember> members,
      List<PersistentVolumeClaim> claims,
      List<PodState> pods,
      List<NodeState> nodes) {
    List<String> present = nodes.stream().filter(NodeState::present).map(NodeState::name).toList();
    List<String> placed =
        pods.stream().filter(pod -> present.contains(pod.node())).map(PodState::member).toList();
    Set<String> unplaced =
        members.stream()
            .map(KvorumMember::getSpec)
            .filter(spec -> !placed.contains(spec.memberName()))
            .map(KvorumMemberSpec::volumeClaimName)
            .collect(Collectors.toSet());
    Set<String> gone =
        localVolumes.gone(
            claims.stream()
                .filter(claim -> unplaced.contains(claim.getMetadata().getName()))
                .toList(),
            unplaced.isEmpty() ? List.of() : caches.nodes());
    return claims.stream()
        .filter(claim -> !ClaimCopies.isCopy(claim))
        .map(claim ->
            gone.contains(claim.getMetadata().getName())
                ? claim.edit().editOrNewStatus().withPhase("Lost").endStatus().build()
                : claim)
        .map(claim -> state(cluster, claim, claims))
        .toList();
  }

  /** Reads the member's PVC and its PV from the API server. */
  Optional<ClaimState> currentClaim(KvorumCluster cluster, KvorumMember member) {
    Optional<PersistentVolumeClaim> claim = claimNamed(member.getSpec().volumeClaimName());
    claim.ifPresent(deletions::refresh);
    return claim.map(found -> state(cluster, Surroundings.labelled(found, member), List.of()));
  }

  /** Whether the PVC or its PV is being deleted. */
  boolean isDeleting(PersistentVolumeClaim claim) {
    return claim.isMarkedForDeletion() || deletions.isDeleting(claim);
  }

  private ClaimState state(
      KvorumCluster cluster, PersistentVolumeClaim claim, List<PersistentVolumeClaim> all) {
    ClaimState state =
        Surroundings.claim(
            claim,
            all,
            growth.problem(claim, cluster.getSpec().storage().size()),
            StorageClasses.differs(cluster, claim),
            clock.instant());
    return state.withVolumeTerminating(!state.member().isEmpty() && deletions.isDeleting(claim));
  }

  /** Returns the operations that have not ended, oldest first. */
  List<KvorumOperation> operations() {
    return caches.operations(target.namespace(), target.name()).stream()
        .filter(
            operation -> operation.getStatus() == null || !operation.getStatus().phase().isFinal())
        .filter(operation -> !RestoredOperations.isRestored(operation))
        .sorted(Comparator.comparing(operation -> operation.getMetadata().getCreationTimestamp()))
        .toList();
  }

  /** The cache has no index of deltas, so a restore or verification of one reads it. */
  private List<KvorumBackup> withIndexes(
      KvorumCluster cluster, List<KvorumOperation> open, List<KvorumBackup> cached) {
    if (!PendingRestores.isNamed(_ -> true, cluster, open)) {
      return cached;
    }
    Predicate<KvorumBackup> named =
        base -> PendingRestores.isNamed(RecordedDeltas.of(base)::mayContain, cluster, open);
    return cached.stream()
        .flatMap(one -> Stream.ofNullable(named.test(one) ? client.resource(one).get() : one))
        .toList();
  }

  Observation.Backups backups(KvorumCluster cluster, RestoreSources restoreSources) {
    List<KvorumBackup> all = withIndexes(cluster, operations(), caches.backups(target.namespace()));
    Set<String> lostClaims =
        all.stream()
            .filter(backup -> backup.getSpec().clusterRef().equals(target.name()))
            .filter(backup -> Chains.usable(backup) && Chains.claim(backup).isPresent())
            .sorted(Chains.BY_AGE.reversed())
            .flatMap(backup -> Chains.claim(backup).stream())
            .distinct()
            .limit(BACKUP_CLAIMS_MAX)
            .filter(claim -> deletions.isLost(target.namespace(), claim))
            .collect(Collectors.toSet());
    return new Observation.Backups(
        all, caches.schedules(target.namespace()), restoreSources, lostClaims);
  }
}
