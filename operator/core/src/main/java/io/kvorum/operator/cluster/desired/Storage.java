package io.kvorum.operator.cluster.desired;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.SpecMetadata;
import java.util.Map;
import java.util.Objects;

/** Volume claims. They have no owner: what happens to them is the operator's decision and never the garbage collector's. */
public final class Storage {
  private Storage() {}

  /**
   * The claim of a member.
   *
   * @param name of the claim
   * @param size what it asks for
   */
  public static PersistentVolumeClaim claim(KvorumCluster cluster, String member, String name, Quantity size) {
    return SpecMetadata.ofClaims(cluster).addTo(new PersistentVolumeClaimBuilder()
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(Names.labels(cluster.getMetadata().getName(), member))
        .removeFromLabels(Names.INSTANCE)
        .addToAnnotations(ClusterKeys.STORAGE_CLASS.name(), Objects.requireNonNullElse(cluster.getSpec().storage().storageClassName(), ""))
        .endMetadata()
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withStorageClassName(cluster.getSpec().storage().storageClassName())
        .withVolumeAttributesClassName(MemberPod.orNull(cluster.getSpec().storage().volumeAttributesClassName()))
        .withNewResources()
        .withRequests(Map.of("storage", size))
        .endResources()
        .endSpec()
        .build());
  }

  /** A claim that begins with a copy of this one, where the storage can do that. */
  public static PersistentVolumeClaim copy(KvorumCluster cluster, String member, PersistentVolumeClaim original, String memberId) {
    return SpecMetadata.ofClaims(cluster).addTo(new PersistentVolumeClaimBuilder()
        .withNewMetadata()
        .withName(Names.copyOf(original.getMetadata().getName()))
        .withNamespace(original.getMetadata().getNamespace())
        .withLabels(Names.labels(cluster.getMetadata().getName()))
        .addToLabels(ClusterKeys.FORMER_MEMBER_ID.name(), memberId.isEmpty() ? member : memberId)
        .removeFromLabels(Names.INSTANCE)
        .endMetadata()
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withStorageClassName(original.getSpec().getStorageClassName())
        .withNewDataSource()
        .withKind("PersistentVolumeClaim")
        .withName(original.getMetadata().getName())
        .endDataSource()
        .withNewResources()
        .withRequests(original.getSpec().getResources().getRequests())
        .endResources()
        .endSpec()
        .build());
  }
}
