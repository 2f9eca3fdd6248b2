package io.kvorum.operator.backup;

import io.kvorum.operator.crd.KvorumBackupStatus;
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
    return pass.finish();
  }
}
