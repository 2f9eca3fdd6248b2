package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumMember;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.Secrets;
import io.kvorum.operator.runtime.Owners;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Whose an object is that has the name of one that is wanted. Names say nothing: only what is ours
 * is changed or deleted. Pure.
 */
final class Ownership {
  private Ownership() {}

  /** Whose it is. */
  enum Owner {
    /** This cluster's, or this member's. */
    OURS,
    /** That of a cluster or member that had the same name; Kubernetes deletes it in a moment. */
    FORMER,
    OTHERS
  }

  /**
   * Whose {@code found} is.
   *
   * @param wanted the object as the operator would write it, with its owner
   */
  static Owner of(HasMetadata found, HasMetadata wanted) {
    List<OwnerReference> owners = found.getMetadata().getOwnerReferences();
    List<OwnerReference> ours = wanted.getMetadata().getOwnerReferences();
    if (owners.stream()
        .anyMatch(owner -> ours.stream().anyMatch(one -> one.getUid().equals(owner.getUid())))) {
      return Owner.OURS;
    }
    if (owners.stream().anyMatch(owner -> ours.stream().anyMatch(one -> sameName(one, owner)))) {
      return Owner.FORMER;
    }
    // What is looked for without an owner is known by its labels, whichever of ours owns it.
    boolean free =
        owners.stream()
            .allMatch(
                owner ->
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
   * Whose a member is that carries the cluster's label. One without a controller is the cluster's
   * if its specification says so: a deletion in the foreground and tools that restore objects take
   * owner references away.
   */
  static Owner ofMember(KvorumMember found, KvorumCluster cluster) {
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
  static boolean isManagedFor(HasMetadata found, String cluster) {
    return managed(found) && cluster.equals(labels(found).get(Names.CLUSTER));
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

  /** It says of itself what the wanted one says: which cluster, which member. */
  private static boolean hasSameLabels(HasMetadata found, HasMetadata wanted) {
    Map<String, String> labels = labels(found);
    Map<String, String> expected = labels(wanted);
    return expected.containsKey(Names.CLUSTER)
        && Objects.equals(labels.get(Names.CLUSTER), expected.get(Names.CLUSTER))
        && Objects.equals(labels.get(Names.MEMBER), expected.get(Names.MEMBER));
  }

  private static Map<String, String> labels(HasMetadata object) {
    return object.getMetadata().getLabels() == null ? Map.of() : object.getMetadata().getLabels();
  }

  private static boolean writtenByOperator(HasMetadata found) {
    return found.getMetadata().getManagedFields().stream()
        .map(ManagedFieldsEntry::getManager)
        .anyMatch(Names.FIELD_MANAGER::equals);
  }

  /** By cert-manager, on the operator's order. */
  private static boolean issuedByCertManager(HasMetadata found) {
    return found instanceof Secret secret && Secrets.ordered(secret);
  }

  /** Words on whose it is. */
  static String describeOwner(HasMetadata found) {
    List<OwnerReference> owners = found.getMetadata().getOwnerReferences();
    return owners.isEmpty()
        ? "it exists already and does not belong to this cluster"
        : "it exists already and belongs to "
            + owners.stream()
                .map(owner -> owner.getKind() + " " + owner.getName())
                .collect(Collectors.joining(", "));
  }
}
