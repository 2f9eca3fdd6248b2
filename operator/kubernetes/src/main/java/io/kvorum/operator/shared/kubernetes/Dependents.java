package io.kvorum.operator.shared.kubernetes;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reconciles a cluster's operations, backups and schedules when the cluster is new or its spec has
 * changed, because their plans depend on it. Informers of their own would cache each cluster twice
 * more.
 */
public final class Dependents {
  public final SimpleInboundEventSource<KvorumOperation> operations =
      new SimpleInboundEventSource<>();
  public final SimpleInboundEventSource<KvorumBackupSchedule> schedules =
      new SimpleInboundEventSource<>();
  private final Map<ResourceID, String> specs = new ConcurrentHashMap<>();

  public void follow(KvorumCluster cluster, Informers caches) {
    String spec = cluster.getMetadata().getUid() + "/" + cluster.getMetadata().getGeneration();
    if (spec.equals(specs.put(ResourceID.fromResource(cluster), spec))) {
      return;
    }
    String namespace = cluster.getMetadata().getNamespace();
    String name = cluster.getMetadata().getName();
    caches.backupInformers().follow(cluster);
    caches.operations(namespace, name).stream()
        .map(ResourceID::fromResource)
        .forEach(operations::propagateEvent);
    caches.schedules(namespace).stream()
        .filter(schedule -> schedule.getSpec().clusterRef().equals(name))
        .map(ResourceID::fromResource)
        .forEach(schedules::propagateEvent);
  }

  public void forget(ResourceID cluster) {
    specs.remove(cluster);
  }
}
