package io.kvorum.operator.console;

import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Optional;

/**
 * Gives the console its clusters and access to their members. It does no authorization.
 * Implementations must be thread-safe and cheap, because many viewers poll them.
 */
public interface ClusterSource {
  /** Returns all managed clusters. Each has a namespace. */
  List<KvorumCluster> clusters();

  /** Returns the cluster with this namespace and name. */
  default Optional<KvorumCluster> cluster(ClusterRef ref) {
    return clusters().stream().filter(cluster -> ref(cluster).equals(ref)).findFirst();
  }

  /** Returns the cluster's backups in any order. Only a source on Kubernetes has any. */
  default List<KvorumBackup> backups(ClusterRef cluster) {
    return List.of();
  }

  /** Returns the cluster's backup schedules. */
  default List<KvorumBackupSchedule> schedules(ClusterRef cluster) {
    return List.of();
  }

  /** Returns the cluster's Events, newest first. */
  List<ClusterEvent> events(ClusterRef cluster);

  /** Returns the members' endpoints and the credentials that they require. */
  ConnectionInfo connectionInfo(KvorumCluster cluster);

  /** Creates an operation on behalf of an authorized caller. */
  void create(ClusterRef cluster, KvorumOperation operation, Caller caller);

  /** Creates a backup on behalf of an authorized caller. */
  void create(ClusterRef cluster, KvorumBackup backup, Caller caller);

  /** The endpoints and credentials of a cluster. */
  record ConnectionInfo(List<Endpoint> members, StoreAccess access) {

    public ConnectionInfo {
      members = List.copyOf(members);
    }
  }

  /** Returns the cluster's namespace and name. */
  static ClusterRef ref(KvorumCluster cluster) {
    return new ClusterRef(cluster.getMetadata().getNamespace(), cluster.getMetadata().getName());
  }
}
