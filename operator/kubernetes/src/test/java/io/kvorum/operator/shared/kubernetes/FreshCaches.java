package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.CredentialsReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Caches that are never old. */
public class FreshCaches implements Caches {
  private final KubernetesClient client;

  public FreshCaches(KubernetesClient client) {
    this.client = client;
  }

  @Override
  public Optional<String> version(HasMetadata object) {
    return Optional.empty();
  }

  @Override
  public Optional<Map<String, String>> versions(String namespace, String cluster) {
    return Optional.empty();
  }

  @Override
  public Optional<List<Secret>> secrets(String namespace, String cluster) {
    return Optional.of(ReducedCopies.of(client.secrets().inNamespace(namespace).withLabel(ClusterKeys.CLUSTER.name(), cluster).list().getItems()));
  }

  @Override
  public Optional<Boolean> isVolumeDeleting(String name) {
    return Optional.empty();
  }

  @Override
  public List<Pod> pods(String namespace, String cluster) {
    return ReducedCopies.of(client.pods().inNamespace(namespace).withLabel(ClusterKeys.CLUSTER.name(), cluster).list().getItems());
  }

  @Override
  public List<Pod> pods() {
    return ReducedCopies.of(client.pods().inAnyNamespace().withLabel(ClusterKeys.CLUSTER.name()).list().getItems());
  }

  @Override
  public List<PersistentVolumeClaim> claims(String namespace, String cluster) {
    return ReducedCopies.of(client.persistentVolumeClaims().inNamespace(namespace).withLabel(ClusterKeys.CLUSTER.name(), cluster).list().getItems());
  }

  @Override
  public List<Node> nodes() {
    return ReducedCopies.of(client.nodes().list().getItems());
  }

  @Override
  public List<KvorumOperation> operations(String namespace, String cluster) {
    return client.resources(KvorumOperation.class).inNamespace(namespace).list().getItems();
  }

  @Override
  public List<KvorumBackup> backups(String namespace) {
    return client.resources(KvorumBackup.class).inNamespace(namespace).list().getItems();
  }

  @Override
  public List<KvorumBackupSchedule> schedules(String namespace) {
    return client.resources(KvorumBackupSchedule.class).inNamespace(namespace).list().getItems();
  }

  @Override
  public List<String> workloadProblems(String namespace, String cluster) {
    return List.of();
  }

  @Override
  public List<KvorumCluster> clusters() {
    return client.resources(KvorumCluster.class).inAnyNamespace().list().getItems();
  }

  @Override
  public long usersReconciledIn(String namespace, String cluster) {
    return 0;
  }

  @Override
  public Optional<CredentialsReport> credentials(String namespace, String cluster) {
    return Optional.empty();
  }
}
