package io.kvorum.operator.plugin;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import java.util.List;
import java.util.Optional;

/** The objects that the plugin reads, and the operations and backups that it asks for: on Kubernetes, or in the folder of a {@code kvorum up}. */
interface Objects extends AutoCloseable {

  List<KvorumCluster> clusters();

  Optional<KvorumCluster> cluster(String name);

  /** Returns a line for the user if nothing may be keeping the cluster's status current. */
  default Optional<String> doubt(KvorumCluster cluster) {
    return new OperatorCheck(api()).doubt(cluster);
  }

  Optional<KvorumOperation> operation(String name);

  /** The operations of all clusters; none if the user may not list them. */
  List<KvorumOperation> operations();

  /** Deletes the operation, and returns false instead if it has changed since it was read. */
  boolean deleteUnchanged(KvorumOperation operation);

  /** Asks for an operation; its name was made unique by the caller. */
  void create(KvorumOperation operation);

  /** The backups of a cluster, in no order. */
  List<KvorumBackup> backups(String cluster);

  Optional<KvorumBackup> backup(String name);

  /** Asks for a backup; its name was made unique by the caller. */
  void create(KvorumBackup backup);

  /** Throws a {@link PluginException} with the reason and the way out where no operator takes backups. */
  default void refuseBackups() {
    // An operator takes them.
  }

  /** The API server, for logs and reports; a {@link PluginException} where there is none. */
  KubernetesApi api();

  /** The client for Secrets and port forwards. */
  default KubernetesClient client() {
    throw new PluginException("this command is for Kubernetes; run kvorum or etcdctl with the flags that kvorum up has printed");
  }

  @Override
  void close();
}
