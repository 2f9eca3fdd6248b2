package io.kvorum.operator.console;

import io.kvorum.operator.api.KvorumBackup;
import io.kvorum.operator.api.KvorumBackupSchedule;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumOperation;
import io.kvorum.operator.store.StoreAccess;
import io.kvorum.operator.store.StoreAdmin.Endpoint;
import io.kvorum.operator.workload.Declaration.ClusterRef;
import java.util.List;
import java.util.Optional;

/**
 * What the operator knows of its clusters, and its way to their members. It asks nobody whether the
 * caller may see it. All of it is cheap: many look at once. Any thread.
 */
public interface ClusterSource {
  /** All clusters that the operator looks after, each with its namespace. */
  List<KvorumCluster> clusters();

  /** One of them. */
  default Optional<KvorumCluster> cluster(ClusterRef ref) {
    return clusters().stream().filter(cluster -> ref(cluster).equals(ref)).findFirst();
  }

  /** Its backups, in no order. */
  List<KvorumBackup> backups(ClusterRef cluster);

  /** Its schedules of backups. */
  List<KvorumBackupSchedule> schedules(ClusterRef cluster);

  /** What happened to it, newest first. */
  List<ClusterEvent> events(ClusterRef cluster);

  /** Where its members are, and what they want to be shown. */
  ConnectionInfo connectionInfo(KvorumCluster cluster);

  /** Makes an operation in the name of a caller who may. */
  void create(ClusterRef cluster, KvorumOperation operation, Caller caller);

  /** Makes a backup in the name of a caller who may. */
  void create(ClusterRef cluster, KvorumBackup backup, Caller caller);

  /** The way to the members. */
  record ConnectionInfo(List<Endpoint> members, StoreAccess access) {
    /** Keeps a copy. */
    public ConnectionInfo {
      members = List.copyOf(members);
    }
  }

  /** Name and namespace of a cluster. */
  static ClusterRef ref(KvorumCluster cluster) {
    return new ClusterRef(cluster.getMetadata().getNamespace(), cluster.getMetadata().getName());
  }
}
