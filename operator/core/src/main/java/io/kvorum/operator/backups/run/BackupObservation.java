package io.kvorum.operator.backups.run;

import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * All that the plan of one backup follows from.
 *
 * @param at the moment of the observation
 * @param backup that is planned for, with the status that was last written
 * @param cluster that it is of; empty when there is none
 * @param backups all of the namespace, this one among them
 * @param jobs of this backup
 * @param namespaceEnds the namespace is being deleted: no Job can be made any more
 * @param strayJobs names of Jobs that were made for an earlier backup of this name, for example those that Velero restored, or that wait with an old pod template
 * @param orphaned the backup was deleted with {@code --cascade=orphan}
 * @param restores the kind and name of each unfinished restore that names this backup; read only while the backup is being deleted
 */
public record BackupObservation(
    Instant at, KvorumBackup backup, Optional<KvorumCluster> cluster, List<KvorumBackup> backups, List<JobState> jobs, boolean namespaceEnds,
    List<String> strayJobs, boolean orphaned, List<String> restores) {
  public BackupObservation {
    backups = List.copyOf(backups);
    jobs = List.copyOf(jobs);
    strayJobs = List.copyOf(strayJobs);
    restores = List.copyOf(restores);
  }

  /** Returns the backups that name the same cluster. */
  List<KvorumBackup> ofCluster() {
    return backups.stream().filter(one -> one.getSpec().clusterRef().equals(backup.getSpec().clusterRef())).toList();
  }

  /** Returns whether the cluster's continuous deltas go to this backup's destination. */
  boolean takesDeltas() {
    BackupSpec.Destination named = backup.getSpec().destination();
    return cluster.map(one -> one.getSpec().backup()).filter(spec -> spec.continuous() && (named == null || named.equals(spec.destination()))).isPresent();
  }

  /** Returns the same moment for another backup of the same cluster, without its Jobs. */
  BackupObservation about(KvorumBackup other) {
    return new BackupObservation(at, other, cluster, backups, List.of(), namespaceEnds, List.of(), false, List.of());
  }
}
