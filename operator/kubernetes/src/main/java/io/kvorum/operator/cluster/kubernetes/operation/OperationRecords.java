package io.kvorum.operator.cluster.kubernetes.operation;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.backups.kubernetes.catalog.BackupObjects;
import io.kvorum.operator.cluster.operation.OperationHistory;
import io.kvorum.operator.cluster.status.OperationStatuses;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Writes the statuses of operations, and keeps each cluster's {@link OperationHistory} in a
 * ConfigMap. An annotation would make the cluster's own reconcile lose its status writes.
 */
public final class OperationRecords {
  private static final Logger LOG = Logger.getLogger(OperationRecords.class.getName());

  private final KubernetesClient client;
  private final Clock clock;

  /** The client must keep the field managers of what it reads. */
  public OperationRecords(KubernetesClient client, Clock clock) {
    this.client = client;
    this.clock = clock;
  }

  /** Reads the operation with its field managers, which caches drop. */
  public Optional<KvorumOperation> read(KvorumOperation cached) {
    return Optional.ofNullable(client.resource(cached).get())
        .filter(found -> found.getMetadata().getUid().equals(cached.getMetadata().getUid()));
  }

  public OperationHistory history(KvorumCluster cluster) {
    return history(cluster, client.resource(configMap(cluster)).get());
  }

  private static OperationHistory history(KvorumCluster cluster, ConfigMap found) {
    return new OperationHistory(cluster, isOurs(found, cluster) ? found.getData() : Map.of());
  }

  /** Returns how a pending operation ends without running, or nothing if it may run. */
  public Optional<OperationHistory.Verdict> verdict(
      KvorumCluster cluster, KvorumOperation operation) {
    String namespace = cluster.getMetadata().getNamespace();
    var backups = client.resources(KvorumBackup.class).inNamespace(namespace);
    return history(cluster)
        .verdict(
            operation,
            name ->
                Optional.ofNullable(backups.withName(name).get())
                    .or(() -> BackupObjects.recorded(client, namespace, name)));
  }

  /**
   * Returns the operation as it is now, if the cluster's reconcile may see it. OperationAdmission
   * ends the others. With a cached one, the write of its next step could conflict.
   */
  public Optional<KvorumOperation> admitted(KvorumCluster cluster, KvorumOperation cached) {
    return read(cached)
        .filter(found -> !found.known().phase().isFinal())
        .filter(
            found -> found.known().phase() != Phase.PENDING || verdict(cluster, found).isEmpty());
  }

  /** Records the status in the history, and then writes it unless the operation has changed. */
  public KvorumOperation write(
      Optional<KvorumCluster> cluster, KvorumOperation seen, KvorumOperationStatus status) {
    KvorumOperation stored = read(seen).orElse(seen);
    boolean current =
        stored.getMetadata().getResourceVersion().equals(seen.getMetadata().getResourceVersion());
    if (current && status.phase() != Phase.PENDING) {
      cluster.ifPresent(one -> record(one, KvorumResource.withStatus(stored, status)));
    }
    return client.resource(KvorumResource.withStatus(seen, withConditions(status))).updateStatus();
  }

  /** Returns the status as it is written. */
  public KvorumOperationStatus withConditions(KvorumOperationStatus status) {
    return KvorumOperationStatusBuilder.builder(status)
        .conditions(OperationStatuses.conditions(status, clock.instant()))
        .build();
  }

  /** Returns whether the history has the operation now. A refusal must not hold up a recovery. */
  public boolean record(KvorumCluster cluster, KvorumOperation operation) {
    return record(cluster, operation, false);
  }

  /** Records that the operator deletes the operation, and returns whether it may do so. */
  public boolean recordExpiry(KvorumCluster cluster, KvorumOperation operation) {
    return record(cluster, operation, true);
  }

  private boolean record(KvorumCluster cluster, KvorumOperation operation, boolean expires) {
    ConfigMap wanted = configMap(cluster);
    ConfigMap found = client.resource(wanted).get();
    OperationHistory history = history(cluster, found);
    Map<String, String> patch = history.patch(operation, expires);
    if (patch.isEmpty()) {
      return true;
    }
    if (cluster.isMarkedForDeletion()) {
      return false;
    }
    Writes writes = new Writes(client, new RefusalTracker(clock));
    try {
      if (!isOurs(found, cluster)) {
        writes.create(wanted);
      }
      boolean retained =
          history.outlivesCluster(operation) || (found != null && ClusterKeys.RETAINED.isOn(found));
      // An orphan deletion or a restore may have removed the owner.
      Map<String, ?> metadata =
          retained
              ? Map.of(
                  "ownerReferences",
                  List.of(),
                  "annotations",
                  Map.of(ClusterKeys.RETAINED.name(), "true"))
              : Map.of("ownerReferences", List.of(Owners.controlledBy(cluster)));
      writes.merge(wanted, Map.of("metadata", metadata, "data", patch));
      return true;
    } catch (RefusedException e) {
      LOG.log(
          Level.WARNING,
          "{0}/{1}: this operation would run again if it were deleted and created again: {2}",
          new Object[] {
            cluster.getMetadata().getNamespace(), operation.getMetadata().getName(), e.getMessage()
          });
      return false;
    }
  }

  private static boolean isOurs(ConfigMap found, KvorumCluster cluster) {
    return found != null && Ownership.of(found, configMap(cluster)) == Ownership.Owner.OURS;
  }

  private static ConfigMap configMap(KvorumCluster cluster) {
    return new ConfigMapBuilder()
        .withNewMetadata()
        .withNamespace(cluster.getMetadata().getNamespace())
        .withName(cluster.getMetadata().getName() + "-operation-history")
        .withLabels(Names.labels(cluster.getMetadata().getName()))
        .withOwnerReferences(Owners.controlledBy(cluster))
        .endMetadata()
        .build();
  }
}
