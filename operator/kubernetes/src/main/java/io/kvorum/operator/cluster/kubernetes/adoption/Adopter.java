package io.kvorum.operator.cluster.kubernetes.adoption;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.observe.Inventory;
import io.kvorum.operator.cluster.observe.Inventory.State;
import io.kvorum.operator.cluster.observe.Inventory.Volume;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.ExistingData;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.state.InitialBootstrap;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.OrphanDeletion;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Adopts objects that have outlived their KvorumCluster, and records what a later adoption needs.
 * It writes nothing if everything is up to date.
 */
public final class Adopter {
  private static final String ORPHAN_FINALIZER = "orphan";

  /**
   * How long a restored KvorumCluster waits for its Secrets before the operator creates new ones.
   */
  private static final Duration SECRETS_ARRIVAL_WAIT = Duration.ofSeconds(15);

  private final KubernetesClient client;
  private final Writes writes;

  public Adopter(KubernetesClient client, Writes writes) {
    this.client = client;
    this.writes = writes;
  }

  /** Whether the pod is this member's, also if a restore has dropped its owner reference. */
  public static boolean isPodOf(KvorumMember member, Pod pod) {
    if (!pod.getMetadata().getName().equals(member.getSpec().memberName())) {
      return false;
    }
    return Owners.isOwner(member, pod)
        || (hasNoController(pod)
            && pod.getSpec().getVolumes().stream()
                .anyMatch(volume ->
                    volume.getPersistentVolumeClaim() != null
                        && member
                            .getSpec()
                            .volumeClaimName()
                            .equals(volume.getPersistentVolumeClaim().getClaimName())));
  }

  /**
   * Whether a restore may still deliver the CAs and the root password. The operator must not create
   * new ones meanwhile.
   */
  public static boolean awaitsRestore(Observation seen) {
    KvorumCluster cluster = seen.cluster();
    if (seen.inventory().recordedClusterId() == 0
        || !AdoptionAnnotations.ofCluster(cluster).isEmpty()) {
      return false;
    }
    return seen.members().isEmpty()
        || seen.at()
            .isBefore(
                Instant.parse(cluster.getMetadata().getCreationTimestamp())
                    .plus(SECRETS_ARRIVAL_WAIT));
  }

  /**
   * The garbage collector removes its finalizer as soon as it has orphaned the dependents, often
   * before the operator looks. The metrics Service, which has no other owner, still shows it then:
   * any other deletion leaves its owner reference or deletes it.
   */
  public boolean isOrphaned(KvorumCluster cluster, List<KvorumMember> members) {
    if (!cluster.isMarkedForDeletion()) {
      return false;
    }
    if (cluster.hasFinalizer(ORPHAN_FINALIZER)) {
      return true;
    }
    String name = cluster.getMetadata().getName();
    Service metrics =
        client
            .services()
            .inNamespace(cluster.getMetadata().getNamespace())
            .withName(Names.metricsService(name))
            .get();
    if (metrics != null
        && Ownership.isManagedFor(metrics, name)
        && metrics.getMetadata().getOwnerReferences().isEmpty()) {
      return true;
    }
    // A reconcile that began before the deletion may have created the Service again.
    return !members.isEmpty()
        && members.stream().allMatch(member -> member.getMetadata().getOwnerReferences().isEmpty());
  }

  /** Gives members and pods their owners back, and keeps the annotations of the PVCs current. */
  public void apply(Observation seen, List<Pod> pods, List<PersistentVolumeClaim> claims) {
    KvorumCluster cluster = seen.cluster();
    for (KvorumMember member : seen.members()) {
      if (!member.isMarkedForDeletion()) {
        own(member, cluster, List.of(Api.FINALIZER));
        pods.stream()
            .filter(pod -> isPodOf(member, pod))
            .forEach(pod -> own(pod, member, List.of()));
      }
      named(claims, member.getSpec().volumeClaimName())
          .ifPresent(claim ->
              RefusedException.tolerate(
                  () -> annotate(claim, AdoptionAnnotations.ofClaim(cluster, member))));
    }
    boolean formed = !AdoptionAnnotations.ofCluster(cluster).isEmpty();
    if (!formed && !seen.members().isEmpty()) {
      adoptPasswords(cluster);
    }
    Optional<BootstrapSpec> initial = InitialBootstrap.of(cluster);
    if (formed && initial.isPresent() && initial.get().equals(cluster.getSpec().bootstrap())) {
      ExistingData.unused(new Situation(seen)).stream()
          .filter(volume -> wasPassedOver(cluster, volume))
          .forEach(volume ->
              named(claims, volume.name())
                  .ifPresent(claim -> RefusedException.tolerate(() -> supersede(claim, volume))));
    }
  }

  /** Returns the KvorumCluster as it is stored afterwards. */
  public KvorumCluster record(KvorumCluster cluster) {
    Map<String, String> wanted = new HashMap<>(AdoptionAnnotations.ofCluster(cluster));
    wanted.putAll(InitialBootstrap.missingAnnotations(cluster));
    if (cluster.isMarkedForDeletion() || hasAnnotations(cluster, wanted)) {
      return cluster;
    }
    Map<String, Object> metadata =
        Map.of(
            "annotations", wanted, "resourceVersion", cluster.getMetadata().getResourceVersion());
    RefusedException.tolerate(() -> writes.merge(cluster, Map.of("metadata", metadata)));
    KvorumCluster stored = client.resource(cluster).get();
    // A newer specification must not slip into a pass that was planned for the old one.
    return stored != null
            && Objects.equals(
                stored.getMetadata().getGeneration(), cluster.getMetadata().getGeneration())
        ? stored
        : cluster;
  }

  /** Makes a PVC that was kept the PVC of a member again. */
  public void takeBack(PersistentVolumeClaim claim) {
    Map<String, String> annotations = new HashMap<>();
    annotations.put(ClusterKeys.STOPPED_LAST.name(), null);
    annotations.put(ClusterKeys.RETAINED.name(), null);
    writes.merge(
        claim,
        Map.of(
            "metadata",
            Map.of(
                "labels",
                Collections.singletonMap(ClusterKeys.FORMER_MEMBER_ID.name(), null),
                "annotations",
                annotations)));
  }

  /** Whether the PVC was there when {@code spec.bootstrap} asked for other data. */
  private static boolean wasPassedOver(KvorumCluster cluster, Volume volume) {
    boolean asked =
        volume.state() == State.RETAINED
            || volume.bootstrap() == Inventory.BootstrapMatch.DIFFERENT
            || !cluster.getSpec().bootstrap().volumeClaim().isEmpty();
    return asked
        && !volume.createdAt().isAfter(Instant.parse(cluster.getMetadata().getCreationTimestamp()));
  }

  /** The user asked for other data, so no later KvorumCluster may adopt this PVC by itself. */
  private void supersede(PersistentVolumeClaim claim, Volume volume) {
    Map<String, String> labels =
        volume.state() == State.LIVE
            ? Map.of(ClusterKeys.FORMER_MEMBER_ID.name(), "unknown")
            : Map.of();
    writes.merge(
        claim,
        Map.of(
            "metadata",
            Map.of(
                "labels",
                labels,
                "annotations",
                Collections.singletonMap(ClusterKeys.RETAINED.name(), null))));
  }

  /**
   * The other Secrets get their owner when they are next applied; these two are written only once.
   */
  private void adoptPasswords(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    Stream.of(Names.rootCredentials(name), Names.operatorLogin(name))
        .map(secret ->
            client
                .secrets()
                .inNamespace(cluster.getMetadata().getNamespace())
                .withName(secret)
                .get())
        .filter(secret -> secret != null && Ownership.isManagedFor(secret, name))
        .forEach(secret -> own(secret, cluster, List.of()));
  }

  private void own(HasMetadata object, HasMetadata owner, List<String> finalizers) {
    if (!hasNoController(object)
        || object.isMarkedForDeletion()
        || OrphanDeletion.mayHaveRemoved(client, Owners.controlledBy(owner), object)) {
      return;
    }
    Map<String, Object> metadata =
        Map.of(
            "ownerReferences",
                Stream.concat(
                        object.getMetadata().getOwnerReferences().stream(),
                        Stream.of(Owners.controlledBy(owner)))
                    .toList(),
            "finalizers",
                Stream.concat(object.getMetadata().getFinalizers().stream(), finalizers.stream())
                    .distinct()
                    .toList(),
            "resourceVersion", object.getMetadata().getResourceVersion());
    try {
      RefusedException.tolerate(() -> writes.merge(object, Map.of("metadata", metadata)));
    } catch (KubernetesClientException e) {
      // The object was read from a cache that is behind. The next pass sees it again.
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
    }
  }

  private void annotate(HasMetadata object, Map<String, String> wanted) {
    if (!hasAnnotations(object, wanted)) {
      writes.annotate(object, wanted);
    }
  }

  private static boolean hasAnnotations(HasMetadata object, Map<String, String> wanted) {
    return wanted.entrySet().stream()
        .allMatch(
            entry -> Surroundings.annotation(object, entry.getKey()).equals(entry.getValue()));
  }

  private static boolean hasNoController(HasMetadata object) {
    return object.getMetadata().getOwnerReferences().stream()
        .noneMatch(owner -> Boolean.TRUE.equals(owner.getController()));
  }

  private static Optional<PersistentVolumeClaim> named(
      List<PersistentVolumeClaim> claims, String name) {
    return claims.stream().filter(claim -> claim.getMetadata().getName().equals(name)).findFirst();
  }
}
