package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Workload;
import io.kvorum.operator.users.identity.WorkloadScope;
import io.kvorum.operator.users.workload.WorkloadObservation.Owner;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** Deletes a workload's Secret when neither its cluster nor the workload is there any more. While the cluster is there, the pass over its workloads decides. */
public final class OrphanedSecrets {
  private final KubernetesClient client;
  private final Clock clock;
  private final WorkloadOwners owners;

  public OrphanedSecrets(KubernetesClient client, Clock clock) {
    this.clock = clock;
    this.client = client;
    this.owners = new WorkloadOwners(client);
  }

  /** Everything is read fresh, since caches of several kinds fill at their own pace. */
  public void deleteIfOver(Secret secret) {
    Optional<ClusterRef> cluster = AgentSecret.cluster(secret);
    Optional<Workload> workload = AgentSecret.workload(secret);
    if (cluster.isEmpty() || workload.isEmpty() || secret.getMetadata().getDeletionTimestamp() != null || exists(cluster.get())) {
      return;
    }
    if (AgentSecret.justRestored(secret, clock.instant())) {
      return;
    }
    boolean pods =
        client.pods().inNamespace(workload.get().namespace()).withLabel(InjectionKeys.INJECT.name(), cluster.get().name()).list().getItems().stream()
            .anyMatch(pod -> WorkloadScope.mounted(pod, cluster.get()).orElseGet(() -> Workload.of(pod)).equals(workload.get()));
    if (pods) {
      return;
    }
    Owner owner = owners.of(workload.get());
    List<Declaration> declared = owner.declarations();
    if (owner.known() && declared.stream().noneMatch(one -> one.cluster().equals(cluster.get()))) {
      Writes.deleteThis(client, secret);
    }
  }

  private boolean exists(ClusterRef cluster) {
    return client.resources(KvorumCluster.class).inNamespace(cluster.namespace()).withName(cluster.name()).get() != null;
  }
}
