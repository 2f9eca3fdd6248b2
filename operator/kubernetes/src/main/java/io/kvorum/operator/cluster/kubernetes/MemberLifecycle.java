package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.cluster.desired.Storage;
import io.kvorum.operator.cluster.kubernetes.adoption.Adopter;
import io.kvorum.operator.cluster.kubernetes.adoption.AdoptionAnnotations;
import io.kvorum.operator.cluster.kubernetes.volume.StorageClasses;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.StorageSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.Owners;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Creates, adopts and releases the KvorumMembers of one cluster and their PVCs. */
final class MemberLifecycle {
  private final KubernetesClient client;
  private final ClusterRef target;
  private final ClusterReader reader;
  private final Writes writes;
  private final Adopter adopter;
  private final FinalBackupHold hold;

  MemberLifecycle(
      KubernetesClient client,
      ClusterRef target,
      ClusterReader reader,
      Writes writes,
      Adopter adopter,
      FinalBackupHold hold) {
    this.client = client;
    this.target = target;
    this.reader = reader;
    this.writes = writes;
    this.adopter = adopter;
    this.hold = hold;
  }

  void create(KvorumCluster cluster, Action.CreateMember action) {
    KvorumMember member = newMember(cluster, action.member());
    Optional<String> existingClaim =
        Optional.ofNullable(cluster.getSpec().bootstrap())
            .map(BootstrapSpec::volumeClaim)
            .filter(one ->
                action.joinMode() == KvorumMemberSpec.JoinMode.SEED
                    && Names.memberOf(one).equals(action.member()));
    String claim =
        existingClaim.orElseGet(() -> Names.claim(action.member(), cluster.getMetadata().getUid()));
    member.setSpec(
        new KvorumMemberSpec(
            target.name(),
            action.member(),
            action.ordinal(),
            action.clusterToken(),
            PodConfig.peerUrl(cluster, action.member()),
            List.of(),
            action.joinMode(),
            claim));
    if (existingClaim.isEmpty()) {
      // The PVC comes first, because a member without one counts as having lost its data.
      writes.create(newClaim(cluster, action.member()));
    }
    writes.create(member);
    existingClaim.flatMap(reader::claimNamed).ifPresent(adopter::takeBack);
  }

  private PersistentVolumeClaim newClaim(KvorumCluster cluster, String member) {
    String name = Names.claim(member, cluster.getMetadata().getUid());
    var claim = Storage.claim(cluster, member, name, cluster.getSpec().storage().size());
    if (StorageClasses.lacksAttributesClass(client, cluster)) {
      claim.getSpec().setVolumeAttributesClassName(null);
    }
    return claim;
  }

  /**
   * Returns why the API server would reject the PVC of the member that replaces this one.
   *
   * @param freesClaim whether the replaced member's PVC is deleted first
   */
  Optional<String> claimRejection(
      KvorumCluster cluster, KvorumMember replaced, boolean freesClaim) {
    String next = target.name() + "-" + cluster.known().nextMemberOrdinal();
    return Preflight.rejection(
        client,
        newClaim(cluster, next),
        claim(cluster, replaced).filter(_ -> freesClaim).stream().toList());
  }

  void adopt(KvorumCluster cluster, Action.AdoptMember action) {
    String name = action.member();
    KvorumMember member = newMember(cluster, name);
    member.setSpec(
        new KvorumMemberSpec(
            target.name(),
            name,
            Names.ordinalOf(name),
            action.clusterToken(),
            PodConfig.peerUrl(cluster, name),
            List.of(name + "=" + PodConfig.peerUrl(cluster, name)),
            KvorumMemberSpec.JoinMode.JOIN,
            action.claim().orElseGet(() -> Names.claim(name, cluster.getMetadata().getUid()))));
    // The PVC comes first, because a member whose PVC is labelled as a former member's counts as
    // having lost it.
    action.claim().flatMap(reader::claimNamed).ifPresent(adopter::takeBack);
    writes.create(member);
  }

  private KvorumMember newMember(KvorumCluster cluster, String name) {
    KvorumMember member = new KvorumMember();
    member.setMetadata(
        new ObjectMetaBuilder()
            .withName(name)
            .withNamespace(target.namespace())
            .withLabels(Names.labels(target.name(), name))
            .withFinalizers(Api.FINALIZER)
            .withOwnerReferences(Owners.controlledBy(cluster))
            .build());
    return member;
  }

  /**
   * Reads the member's PVC from the API server. A PVC of that name with another owner is ignored.
   */
  Optional<PersistentVolumeClaim> claim(KvorumCluster cluster, KvorumMember member) {
    return reader
        .claimNamed(member.getSpec().volumeClaimName())
        .filter(claim ->
            Ownership.of(
                    claim,
                    Storage.claim(
                        cluster,
                        member.getMetadata().getName(),
                        claim.getMetadata().getName(),
                        cluster.getSpec().storage().size()))
                == Ownership.Owner.OURS);
  }

  /**
   * Deletes the KvorumMember. Its PVC is deleted too, or is kept and labelled as a former member's.
   */
  void release(KvorumCluster cluster, KvorumMember member, boolean keepClaim) {
    claim(cluster, member)
        .filter(claim -> !isUnconfirmed(cluster, member))
        .ifPresent(claim -> {
          if (keepClaim) {
            writes.label(
                claim,
                Map.of(
                    ClusterKeys.FORMER_MEMBER_ID.name(),
                    joined(member) ? member.getStatus().memberID() : "never-joined"));
          } else {
            writes.noting(claim, () -> Writes.deleteThis(client, claim));
          }
        });
    writes.noting(member, () -> client.resource(member).delete());
    writes.release(fresh(member), Api.FINALIZER);
  }

  /**
   * Removes all finalizers for an orphan deletion. Nothing would remove the members' later, and
   * their namespace could not be deleted.
   */
  void orphan(KvorumCluster cluster, List<KvorumMember> members) {
    hold.release(cluster, members);
    members.forEach(member -> writes.release(fresh(member), Api.FINALIZER));
    writes.release(fresh(cluster), Api.FINALIZER);
  }

  /**
   * Releases all members as the retention policy says, and then removes the cluster's finalizer.
   */
  void finishDeletion(KvorumCluster cluster, List<KvorumMember> members) {
    boolean delete =
        cluster.getSpec().storage().retention().whenDeleted() == StorageSpec.Policy.DELETE;
    for (KvorumMember member : members) {
      if (!delete && joined(member)) {
        Map<String, String> marks = new HashMap<>(AdoptionAnnotations.ofClaim(cluster, member));
        if (!marks.isEmpty()) {
          marks.put(ClusterKeys.RETAINED.name(), "true");
        }
        if (member.getStatus().role() == KvorumMemberStatus.Role.LEADER) {
          marks.put(ClusterKeys.STOPPED_LAST.name(), "true");
        }
        claim(cluster, member).ifPresent(claim -> writes.annotate(claim, marks));
      }
      // A member that never joined has no data, unless it was given an existing PVC.
      boolean adopted =
          cluster.getSpec().bootstrap() != null
              && member
                  .getSpec()
                  .volumeClaimName()
                  .equals(cluster.getSpec().bootstrap().volumeClaim());
      release(cluster, member, !delete && (joined(member) || adopted));
    }
    hold.end(cluster);
    writes.release(fresh(cluster), Api.FINALIZER);
  }

  /**
   * Whether the member came with existing data and was never seen in this cluster. Its PVC then
   * stays unchanged, whatever the retention policy says.
   */
  private static boolean isUnconfirmed(KvorumCluster cluster, KvorumMember member) {
    KvorumMemberSpec spec = member.getSpec();
    boolean named =
        cluster.getSpec().bootstrap() != null
            && spec.volumeClaimName().equals(cluster.getSpec().bootstrap().volumeClaim());
    return !joined(member)
        && !spec.initialPeers().isEmpty()
        && !named
        && !spec.volumeClaimName()
            .equals(Names.claim(spec.memberName(), cluster.getMetadata().getUid()));
  }

  private static boolean joined(KvorumMember member) {
    return member.getStatus() != null && !member.getStatus().memberID().isEmpty();
  }

  /** Reads the object again, because deleting it changes its resourceVersion. */
  private <T extends HasMetadata> T fresh(T object) {
    T now = client.resource(object).get();
    return now == null ? object : now;
  }
}
