package io.kvorum.operator.backup;

import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the restores that still have to read a backup. */
public final class PendingRestores {
  private PendingRestores() {}

  /** Returns their kinds and names. A restore whose cluster is deleted or absent does not count. */
  public static List<String> of(
      String backup, List<KvorumCluster> clusters, List<KvorumOperation> operations) {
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

  private static boolean startsFrom(KvorumCluster cluster, String backup) {
    return cluster.known().clusterID().isEmpty()
        && Optional.ofNullable(cluster.getSpec().bootstrap())
            .map(BootstrapSpec::recovery)
            .filter(recovery -> recovery.backupRef().equals(backup))
            .isPresent();
  }

  private static boolean restoresFrom(KvorumOperation operation, String backup) {
    return (operation.getStatus() == null || !operation.getStatus().phase().isFinal())
        && Optional.ofNullable(operation.getSpec())
            .map(spec -> spec.restoreInPlace())
            .filter(restore -> restore.backupRef().equals(backup))
            .isPresent();
  }
}
