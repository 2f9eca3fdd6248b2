package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.cluster.desired.NetworkPolicies;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.runtime.Owners;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Protects the objects that a final backup needs from the garbage collector.
 *
 * <p>A foreground deletion removes everything that a cluster owns, regardless of its finalizers,
 * but spares objects that have another live owner. So while a final backup or deletion protection
 * is configured, members, Secrets and Services get an empty Secret as a second owner. That Secret
 * is deleted when the cluster may go, and the garbage collector then deletes the rest.
 */
final class FinalBackupHold {
  private static final Duration RECHECK_INTERVAL = Duration.ofMinutes(1);

  private final KubernetesClient client;
  private final Writes writes;
  private final Clock clock;
  private List<Object> appliedState = List.of();
  private Instant appliedAt = Instant.EPOCH;

  FinalBackupHold(KubernetesClient client, Writes writes, Clock clock) {
    this.client = client;
    this.writes = writes;
    this.clock = clock;
  }

  /**
   * Creates or removes the hold as the spec requires. It is checked every minute, and when the spec
   * or the members change.
   */
  void apply(KvorumCluster cluster, List<KvorumMember> members) {
    boolean wanted =
        cluster.getSpec().wantsFinalBackup() || cluster.getSpec().protectedFromDeletion();
    List<Object> state =
        wanted
            ? List.of(
                true,
                cluster.getMetadata().getGeneration(),
                members.stream().map(one -> one.getMetadata().getUid()).toList())
            : List.of(false);
    if (state.equals(appliedState)
        && (!wanted || clock.instant().isBefore(appliedAt.plus(RECHECK_INTERVAL)))) {
      return;
    }
    appliedState = state;
    appliedAt = clock.instant();
    if (wanted) {
      hold(cluster, members);
    } else {
      end(cluster);
    }
  }

  /** Deletes the holder Secret, which releases the hold. */
  void end(KvorumCluster cluster) {
    Secret wanted = holder(cluster);
    Secret found = client.resource(wanted).get();
    if (found != null && Ownership.of(found, wanted) == Ownership.Owner.OURS) {
      appliedState = List.of(); // Check again, because the deletion may be refused or conflict.
      writes.noting(found, () -> Writes.deleted(client, found));
    }
  }

  /**
   * Ends the hold for an orphan deletion, without deleting the objects that have no other owner.
   */
  void release(KvorumCluster cluster, List<KvorumMember> members) {
    Secret holder = client.resource(holder(cluster)).get();
    if (holder == null) {
      return;
    }
    for (HasMetadata object :
        needed(cluster, members).filter(one -> Owners.isOwner(holder, one)).toList()) {
      List<OwnerReference> others =
          object.getMetadata().getOwnerReferences().stream()
              .filter(owner -> !owner.getUid().equals(holder.getMetadata().getUid()))
              .toList();
      setOwners(object, others);
    }
    end(cluster);
  }

  private static Secret holder(KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    return new SecretBuilder()
        .withNewMetadata()
        .withName(Names.finalBackup(name))
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(Names.labels(name))
        // Argo CD prunes what has this label and no owner.
        .removeFromLabels(Names.INSTANCE)
        .endMetadata()
        .build();
  }

  private void hold(KvorumCluster cluster, List<KvorumMember> members) {
    Secret found = client.resource(holder(cluster)).get();
    if (found == null || Ownership.of(found, holder(cluster)) != Ownership.Owner.OURS) {
      writes.create(holder(cluster));
    }
    Secret holder = found == null ? client.resource(holder(cluster)).get() : found;
    if (holder == null) {
      return;
    }
    OwnerReference reference =
        new OwnerReferenceBuilder()
            .withApiVersion("v1")
            .withKind("Secret")
            .withName(holder.getMetadata().getName())
            .withUid(holder.getMetadata().getUid())
            .build();
    needed(cluster, members)
        .filter(object -> Owners.isOwner(cluster, object) && !Owners.isOwner(holder, object))
        .forEach(object -> addOwner(object, reference));
  }

  private Stream<HasMetadata> needed(KvorumCluster cluster, List<KvorumMember> members) {
    String namespace = cluster.getMetadata().getNamespace();
    String name = cluster.getMetadata().getName();
    Stream<HasMetadata> secrets =
        Stream.of(
                Names.rootCredentials(name),
                Names.operatorLogin(name),
                Names.operatorCertificate(name),
                Names.trustState(name, Plane.CLIENT),
                Names.trustState(name, Plane.PEER),
                Names.authority(name, Plane.CLIENT),
                Names.authority(name, Plane.PEER))
            .map(one -> client.secrets().inNamespace(namespace).withName(one).get());
    Stream<HasMetadata> services =
        Stream.of(Names.clientService(name), Names.externalService(name), Names.peerService(name))
            .map(one -> client.services().inNamespace(namespace).withName(one).get());
    Stream<HasMetadata> trust =
        Stream.of(Names.trust(name))
            .map(one -> client.configMaps().inNamespace(namespace).withName(one).get());
    Stream<HasMetadata> policies =
        NetworkPolicies.wanted(cluster, "").stream().map(one -> client.resource(one).get());
    return Stream.of(members.stream(), secrets, services, trust, policies)
        .<HasMetadata>flatMap(one -> one)
        .filter(Objects::nonNull);
  }

  private void addOwner(HasMetadata object, OwnerReference holder) {
    List<OwnerReference> owners = new ArrayList<>(object.getMetadata().getOwnerReferences());
    owners.add(holder);
    try {
      setOwners(object, owners);
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      appliedState = List.of(); // The next reconcile retries after the conflict.
    }
  }

  private void setOwners(HasMetadata object, List<OwnerReference> owners) {
    writes.merge(
        object,
        Map.of(
            "metadata",
            Map.of(
                "ownerReferences",
                owners,
                "resourceVersion",
                object.getMetadata().getResourceVersion())));
  }
}
