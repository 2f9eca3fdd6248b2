package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Finds the restores that still have to read a backup. */
public final class PendingRestores {
  private PendingRestores() {}

  /** Returns their kinds and names. A restore whose cluster is deleted or absent does not count. */
  public static List<String> of(
      Predicate<String> backup, List<KvorumCluster> clusters, List<KvorumOperation> operations) {
    List<String> restores = new ArrayList<>();
    for (KvorumCluster cluster : clusters) {
      if (cluster.isMarkedForDeletion() || cluster.getSpec() == null) {
        continue;
      }
      String name = cluster.getMetadata().getName();
      if (startsFrom(cluster, backup)) {
        restores.add("KvorumCluster " + name);
      }
      operations.stream()
          .filter(one -> restoresFrom(one, backup) && one.getSpec().clusterRef().equals(name))
          .forEach(one -> restores.add("KvorumOperation " + one.getMetadata().getName()));
    }
    return restores;
  }

  /** Returns whether the cluster's start, or one of its operations, names such a backup. */
  public static boolean isNamed(
      Predicate<String> backup, KvorumCluster cluster, List<KvorumOperation> operations) {
    return !of(backup, List.of(cluster), operations).isEmpty()
        || operations.stream()
            .filter(one -> !one.known().phase().isFinal())
            .map(one -> one.getSpec().verifyBackup())
            .anyMatch(verify -> verify != null && backup.test(verify.backupRef()));
  }

  private static boolean startsFrom(KvorumCluster cluster, Predicate<String> backup) {
    return cluster.known().clusterID().isEmpty()
        && Optional.ofNullable(cluster.getSpec().bootstrap())
            .map(BootstrapSpec::recovery)
            .filter(recovery -> backup.test(recovery.backupRef()))
            .isPresent();
  }

  private static boolean restoresFrom(KvorumOperation operation, Predicate<String> backup) {
    return (operation.getStatus() == null || !operation.getStatus().phase().isFinal())
        && Optional.ofNullable(operation.getSpec())
            .map(spec -> spec.restoreInPlace())
            .filter(restore -> backup.test(restore.backupRef()))
            .isPresent();
  }
}
