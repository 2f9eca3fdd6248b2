package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Determines who owns an existing object that has the name of a desired one. A name proves nothing,
 * and the operator changes or deletes only its own objects. Pure.
 */
public final class Ownership {
  private Ownership() {}

  /** The owner of an object. */
  public enum Owner {
    /** This cluster or member. */
    OURS,
    /**
     * A deleted cluster or member of the same name. The garbage collector will delete the object.
     */
    FORMER,
    OTHERS
  }

  /**
   * Returns the owner of {@code found}.
   *
   * @param wanted the object as the operator would write it, with its owner reference
   */
  public static Owner of(HasMetadata found, HasMetadata wanted) {
    List<OwnerReference> owners = found.getMetadata().getOwnerReferences();
    List<OwnerReference> ours = wanted.getMetadata().getOwnerReferences();
    if (owners.stream()
        .anyMatch(owner -> ours.stream().anyMatch(one -> one.getUid().equals(owner.getUid())))) {
      return Owner.OURS;
    }
    if (owners.stream().anyMatch(owner -> ours.stream().anyMatch(one -> sameName(one, owner)))) {
      return Owner.FORMER;
    }
    // An object that should have no owner is identified by its labels, even if a Kvorum object owns
    // it.
    boolean free =
        owners.stream()
            .allMatch(owner ->
                issuedByCertManager(found) && owner.getKind().equals("Certificate")
                    || ours.isEmpty() && isKvorum(owner));
    return free
            && hasSameLabels(found, wanted)
            && (ours.isEmpty()
                || writtenByOperator(found)
                || managed(found)
                || issuedByCertManager(found))
        ? Owner.OURS
        : Owner.OTHERS;
  }

  /**
   * Returns the owner of a KvorumMember with the cluster's label. Without a controller reference
   * its spec decides, because foreground deletions and restore tools remove owner references.
   */
  public static Owner ofMember(KvorumMember found, KvorumCluster cluster) {
    if (!found.getSpec().clusterName().equals(cluster.getMetadata().getName())
        || !found.getSpec().memberName().equals(found.getMetadata().getName())) {
      return Owner.OTHERS;
    }
    OwnerReference ours = Owners.controlledBy(cluster);
    return found.getMetadata().getOwnerReferences().stream()
        .filter(owner -> Boolean.TRUE.equals(owner.getController()))
        .filter(owner -> !owner.getUid().equals(ours.getUid()))
        .map(owner -> sameName(ours, owner) ? Owner.FORMER : Owner.OTHERS)
        .findFirst()
        .orElse(Owner.OURS);
  }

  /** Whether the labels say that the operator made the object for this cluster. */
  public static boolean isManagedFor(HasMetadata found, String cluster) {
    return managed(found) && cluster.equals(labels(found).get(ClusterKeys.CLUSTER.name()));
  }

  /** Unlike the managed fields, this label survives every backup tool. */
  private static boolean managed(HasMetadata found) {
    return Names.FIELD_MANAGER.equals(labels(found).get("app.kubernetes.io/managed-by"));
  }

  private static boolean sameName(OwnerReference one, OwnerReference other) {
    return isKvorum(other)
        && one.getKind().equals(other.getKind())
        && one.getName().equals(other.getName());
  }

  private static boolean isKvorum(OwnerReference owner) {
    return owner.getApiVersion().startsWith(Api.GROUP + "/");
  }

  /** Whether both objects have the same cluster and member labels. */
  private static boolean hasSameLabels(HasMetadata found, HasMetadata wanted) {
    Map<String, String> labels = labels(found);
    Map<String, String> expected = labels(wanted);
    return expected.containsKey(ClusterKeys.CLUSTER.name())
        && Objects.equals(
            labels.get(ClusterKeys.CLUSTER.name()), expected.get(ClusterKeys.CLUSTER.name()))
        && Objects.equals(
            labels.get(ClusterKeys.MEMBER.name()), expected.get(ClusterKeys.MEMBER.name()));
  }

  private static Map<String, String> labels(HasMetadata object) {
    return object.getMetadata().getLabels() == null ? Map.of() : object.getMetadata().getLabels();
  }

  private static boolean writtenByOperator(HasMetadata found) {
    return found.getMetadata().getManagedFields().stream()
        .map(ManagedFieldsEntry::getManager)
        .anyMatch(Names.FIELD_MANAGER::equals);
  }

  /** Whether cert-manager created the Secret for one of the operator's Certificates. */
  private static boolean issuedByCertManager(HasMetadata found) {
    return found instanceof Secret secret && Secrets.ordered(secret);
  }

  /** Describes the object's owners for an error message. */
  public static String describeOwner(HasMetadata found) {
    List<OwnerReference> owners = found.getMetadata().getOwnerReferences();
    return owners.isEmpty()
        ? "it exists already and does not belong to this cluster"
        : "it exists already and belongs to "
            + owners.stream()
                .map(owner -> owner.getKind() + " " + owner.getName())
                .collect(Collectors.joining(", "));
  }
}
