package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.KvorumCluster;
import java.util.List;

/**
 * A deletion with {@code --cascade=orphan} can begin during a reconcile. An object that got its
 * owner back then would be deleted with the cluster, and so might the volumes.
 */
public final class OrphanDeletion {
  private OrphanDeletion() {}

  /**
   * Whether the object must stay without this owner. The answer holds only for a write that has the
   * object's resource version as its precondition.
   */
  public static boolean mayHaveRemoved(
      KubernetesClient client, OwnerReference owner, HasMetadata object) {
    List<OwnerReference> owners = object.getMetadata().getOwnerReferences();
    if (!owner.getKind().equals(HasMetadata.getKind(KvorumCluster.class))
        || owners.stream().anyMatch(one -> one.getUid().equals(owner.getUid()))) {
      return false;
    }
    KvorumCluster cluster =
        client
            .resources(KvorumCluster.class)
            .inNamespace(object.getMetadata().getNamespace())
            .withName(owner.getName())
            .get();
    if (cluster == null || !cluster.getMetadata().getUid().equals(owner.getUid())) {
      return true;
    }
    // A protected cluster outlives a foreground deletion, and takes back what its hold has saved.
    boolean saved = cluster.getSpec().protectedFromDeletion() && !owners.isEmpty();
    return cluster.isMarkedForDeletion() && !saved;
  }
}
