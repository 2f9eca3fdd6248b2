package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.cluster.state.InitialBootstrap;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumCluster;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which backups and repositories belong to a cluster. Its name does not tell, because an
 * empty cluster can take the name of a lost one.
 *
 * <p>A quorum recovery or a restore in place keeps the KvorumCluster's UID and changes the cluster
 * id. A KvorumCluster that adopts the PVCs of a former one keeps the cluster id and has a new UID.
 * So backups belong to the cluster if they are linked to it by any sequence of equal UIDs and ids.
 */
public final class BackupOwnership {
  private final KvorumCluster cluster;
  private final List<KvorumBackup> backups;
  private final Set<String> clusterIds = new HashSet<>();
  private final Optional<String> restoredFrom;

  /** Takes the cluster and all backups of its namespace. */
  public BackupOwnership(KvorumCluster cluster, List<KvorumBackup> all) {
    this.cluster = cluster;
    this.backups =
        all.stream()
            .filter(backup -> backup.getSpec().clusterRef().equals(cluster.getMetadata().getName()))
            .filter(Provenance::isConfirmed)
            .filter(
                backup -> backup.known().artefact() != null && backup.known().destination() != null)
            .toList();
    this.restoredFrom =
        recovery()
            .flatMap(recovery -> Places.resolve(recovery, spec(), all).restore())
            .map(restore -> restore.storage().destination())
            .or(() -> recovery().flatMap(recovery -> placeOfDelta(recovery.backupRef(), all)))
            .map(Places::repository);
    collectClusterIds();
  }

  private static Optional<Destination> placeOfDelta(String name, List<KvorumBackup> all) {
    var bases = all.stream().filter(base -> RecordedDeltas.of(base).mayContain(name));
    return bases.findFirst().map(base -> base.known().destination());
  }

  /** Every round but the last one adds an id or a UID, so their number bounds the loop. */
  private void collectClusterIds() {
    clusterIds.add(clusterId());
    Set<String> uids = new HashSet<>();
    boolean grown = true;
    while (grown) {
      grown = false;
      for (KvorumBackup backup : backups) {
        String uid = backup.known().clusterUID();
        if (takenByThisObject(backup) || uids.contains(uid) || isOwnId(idOf(backup))) {
          grown |= clusterIds.add(idOf(backup));
          grown |= !uid.isEmpty() && uids.add(uid);
        }
      }
    }
  }

  /** Returns the cluster's present id, or the empty string before its first member runs. */
  public String clusterId() {
    return cluster.getStatus() == null ? "" : cluster.getStatus().clusterID();
  }

  /** Returns whether the cluster has, or once had, this id. */
  public boolean isOwnId(String clusterId) {
    return !clusterId.isEmpty() && clusterIds.contains(clusterId);
  }

  /** Returns whether this very KvorumCluster object took the backup. */
  boolean takenByThisObject(KvorumBackup backup) {
    KvorumBackupStatus status = backup.known();
    if (!status.clusterUID().isEmpty()) {
      return status.clusterUID().equals(cluster.getMetadata().getUid());
    }
    // Earlier releases recorded no UID, and a backup adopted from a repository has none either.
    String created = cluster.getMetadata().getCreationTimestamp();
    return !Provenance.isAdopted(status)
        && Api.time(status.startedAt().isEmpty() ? status.completedAt() : status.startedAt())
            .filter(taken -> created == null || !taken.isBefore(Instant.parse(created)))
            .isPresent();
  }

  /** Returns whether the backup holds this cluster's data, or is an attempt to back it up. */
  public boolean isOwn(KvorumBackup backup) {
    if (backup.known().artefact() != null) {
      return takenByThisObject(backup) || isOwnId(idOf(backup));
    }
    String created = cluster.getMetadata().getCreationTimestamp();
    return backup.getMetadata().getCreationTimestamp().compareTo(created) >= 0;
  }

  /** Returns whether retention may delete the backup, which has an artefact. */
  boolean mayPrune(KvorumBackup backup) {
    KvorumBackupStatus status = backup.known();
    // In a shared repository, anyone could adopt a backup of a cluster that still needs it.
    boolean inherited =
        Provenance.isAdopted(status)
            ? isRestoredFrom(status.destination())
            : isSharingAllowed(status.destination());
    return Provenance.isConfirmed(backup)
        && StoredStatus.ownsData(status)
        && (isOwnId(idOf(backup)) || inherited);
  }

  /** Returns whether a KvorumBackup shows that the repository has a backup of this cluster. */
  public boolean hasBackupIn(Destination destination) {
    return idsIn(destination).stream().anyMatch(this::isOwnId);
  }

  /**
   * Returns whether the Job needs explicit permission to write to the repository. A cluster that
   * was restored from another cluster's backup does not descend from its own earlier backups.
   */
  public boolean needsPermission(Destination destination) {
    return isSharingAllowed(destination)
        || (hasBackupIn(destination) && !idsIn(destination).contains(clusterId()));
  }

  /** Returns whether the user allows sharing, or the cluster was restored from the repository. */
  public boolean isSharingAllowed(Destination destination) {
    return spec().map(BackupSpec::allowSharedRepository).orElse(false)
        || isRestoredFrom(destination);
  }

  public boolean isRestoredFrom(Destination destination) {
    return restoredFrom.equals(Optional.of(Places.repository(destination)));
  }

  /** Returns whether the cluster begins with the data of the KvorumBackup of this name. */
  public boolean beginsWith(String backup) {
    return recovery().filter(recovery -> recovery.backupRef().equals(backup)).isPresent();
  }

  private List<String> idsIn(Destination destination) {
    String repository = Places.repository(destination);
    return backups.stream()
        .filter(backup -> Places.repository(backup.known().destination()).equals(repository))
        .map(BackupOwnership::idOf)
        .toList();
  }

  private static String idOf(KvorumBackup backup) {
    return backup.known().artefact().clusterID();
  }

  private Optional<BackupSpec> spec() {
    return Optional.ofNullable(cluster.getSpec().backup());
  }

  private Optional<BootstrapSpec.Recovery> recovery() {
    return InitialBootstrap.of(cluster).map(BootstrapSpec::recovery);
  }
}
