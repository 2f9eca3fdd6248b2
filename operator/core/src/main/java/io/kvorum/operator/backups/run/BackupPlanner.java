package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.DeltaReduction;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.shared.status.Readiness;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides what one pass over a backup does: a pure function of the observation. */
public final class BackupPlanner {

  public BackupPlan plan(BackupObservation seen) {
    boolean deleted = seen.backup().getMetadata().getDeletionTimestamp() != null;
    KvorumBackupStatus known = seen.backup().known();
    boolean untouched = known.phase() == KvorumBackupStatus.Phase.PENDING && known.destination() == null;
    Optional<StoredStatus> stored = untouched && !deleted ? StoredStatus.of(seen.backup(), seen.at()) : Optional.empty();
    boolean needsCluster = seen.cluster().isEmpty() && stored.filter(one -> DestinationRules.sendsTokenToCustomEndpoint(one.status().destination())).isPresent();
    Pass pass = new Pass(seen, stored.filter(_ -> !needsCluster).map(StoredStatus::status).orElse(known));
    if (deleted) {
      new Removal(pass).plan();
    } else if (needsCluster) {
      pass.status.message("waiting: there is no KvorumCluster " + seen.backup().getSpec().clusterRef() + " that confirms the endpoint of this restored backup");
      pass.requeue = Pass.WATCHING;
    } else if (stored.isPresent()) {
      new BackupRun(pass).restored(stored.get());
    } else if (!seen.strayJobs().isEmpty()) {
      // They are restored, or wait with an old pod template, and have the names that this backup's own Jobs need.
      pass.act(new BackupAction.DeleteJob(seen.strayJobs().getFirst()));
    } else {
      new BackupRun(pass).plan();
    }
    pass.deleteLingeringJob();
    pass.maintainOthers();
    return pass.finish();
  }

  /** Returns whether the backup needs no pass until it, one of its Jobs or its cluster's spec changes. */
  public static boolean isSettled(KvorumBackup backup, Instant at) {
    KvorumBackupStatus known = backup.known();
    return known.phase().isFinal() && known.job().isEmpty() && !backup.isMarkedForDeletion() && StoredStatus.isPresentOn(backup)
        && !Confirmation.isOpen(known) && !Confirmation.isUnchecked(backup, at) && !BackupRun.isVerificationAsked(backup, known);
  }

  /** Returns those backups of a cluster that keep their objects, and whose stored status lacks a condition or a field. */
  public static List<KvorumBackup> outdated(List<KvorumBackup> ofCluster) {
    var reduced = Chains.among(DeltaReduction.plan(new Chains(ofCluster)).stream().flatMap(step -> step.deltas().stream()).toList());
    return ofCluster.stream().filter(reduced.negate()).filter(one -> one.known().condition(Readiness.READY).isEmpty()
        || (one.known().serviceAccountName() == null && !one.known().jobServiceAccount().isEmpty())).toList();
  }
}
