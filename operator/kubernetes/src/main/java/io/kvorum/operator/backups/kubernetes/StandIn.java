package io.kvorum.operator.backups.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.backups.run.BackupObservation;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus.Artefact;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.objects.MinorVersion;
import io.kvorum.operator.shared.runtime.OperatorVersion;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** In place of a cluster that is gone, for Jobs about what it left: a version that reads the backup, the settings of its Jobs, and room to restore. */
final class StandIn {
  private static final long ROOM = 1L << 30;

  /** Files that are restored, their log, and the merge of both. */
  private static final long TIMES = 3;

  private StandIn() {}

  /** The part of a cluster's spec that its Jobs need to be admitted, scheduled and pulled. */
  static ObjectNode jobSettings(KvorumCluster cluster) {
    ObjectNode spec = KubernetesJson.mapper().valueToTree(cluster.getSpec());
    spec.withObjectProperty("backup").retain("resources", "scratchStorageClassName");
    return spec.retain("image", "podTemplate", "jobTemplate", "resources", "backup");
  }

  /**
   * Returns the operator's own version, which reads the backups of all earlier ones, unless a later version took the backup. It is empty when neither
   * this backup nor another one of the cluster says which version took it.
   */
  static Optional<String> version(BackupObservation seen) {
    KvorumBackup backup = seen.backup();
    return Stream.concat(Stream.of(backup), seen.backups().stream().filter(other -> other.getSpec().clusterRef().equals(backup.getSpec().clusterRef())))
        .map(one -> one.known().artefact())
        .filter(Objects::nonNull)
        .map(Artefact::version)
        .filter(version -> !version.isEmpty())
        .findFirst()
        .map(taken -> later(OperatorVersion.read(), taken));
  }

  static String later(String own, String taken) {
    return MinorVersion.parse(own).flatMap(ours -> MinorVersion.parse(taken).filter(ours::isBefore)).isPresent() ? taken : own;
  }

  /** @param settings {@link #jobSettings}, which this call completes */
  static KvorumCluster of(KvorumBackup backup, String version, ObjectNode settings) {
    Artefact own = backup.known().artefact();
    settings.put("version", version).putObject("storage").put("size", Long.toString(ROOM + TIMES * (own == null ? 0 : own.sizeBytes())));
    settings.withObjectProperty("backup").put("serviceAccountName", backup.known().jobServiceAccount());
    KvorumCluster cluster = new KvorumCluster();
    cluster.setMetadata(new ObjectMetaBuilder().withName(backup.getSpec().clusterRef()).withNamespace(backup.getMetadata().getNamespace()).build());
    cluster.setSpec(KubernetesJson.mapper().convertValue(settings, KvorumClusterSpec.class));
    return cluster;
  }
}
