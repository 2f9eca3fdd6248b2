package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.status.CredentialsReport;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What informers have seen, possibly a moment ago. Whatever is decided from it is safe when it is old: pods are deleted by their uid, made under a name that only
 * one can have, and statuses are written against the version that was read.
 */
public interface Caches {
  /** Pods that carry the cluster's label. */
  List<Pod> pods(String namespace, String cluster);

  /** Pods of members of all clusters. */
  List<Pod> pods();

  /** Claims that carry the cluster's label. */
  List<PersistentVolumeClaim> claims(String namespace, String cluster);

  /** Of their status, they have only the type and status of each condition. */
  List<Node> nodes();

  default Optional<Node> node(String name) {
    return nodes().stream().filter(node -> node.getMetadata().getName().equals(name)).findFirst();
  }

  /** The resourceVersion of the object of this name, or "" if there is none. It is empty if no informer watches the kind. */
  Optional<String> version(HasMetadata object);

  /** The versions of the cluster and of all that has its label. It is empty unless informers watch all those kinds. */
  Optional<Map<String, String>> versions(String namespace, String cluster);

  /** Maps each UID to its resourceVersion. */
  static Map<String, String> versions(Collection<? extends HasMetadata> objects) {
    return objects.stream().map(HasMetadata::getMetadata).collect(Collectors.toMap(ObjectMeta::getUid, ObjectMeta::getResourceVersion));
  }

  /** Secrets that carry the cluster's label, if an informer has them. Nothing may be written on their basis. */
  Optional<List<Secret>> secrets(String namespace, String cluster);

  /** Whether the PV is being deleted, if an informer has it. */
  Optional<Boolean> isVolumeDeleting(String name);

  /** All operations about the cluster. */
  List<KvorumOperation> operations(String namespace, String cluster);

  /** All backups of the namespace. */
  List<KvorumBackup> backups(String namespace);

  /** All schedules of backups of the namespace. */
  List<KvorumBackupSchedule> schedules(String namespace);

  /** Why workloads that ask this cluster for an agent do not get all that they need, as of the last pass over them. */
  List<String> workloadProblems(String namespace, String cluster);

  /** What the last reconcile of this cluster's users has found about inherited ones. */
  Optional<CredentialsReport> credentials(String namespace, String cluster);

  /** The cluster ID of the store whose users the last reconcile has brought up to date, or 0. */
  long usersReconciledIn(String namespace, String cluster);

  /** All clusters that this operator looks after. */
  List<KvorumCluster> clusters();
}
