package io.kvorum.operator.backup;

import java.util.Optional;

/** Decides what one pass over a backup does: a pure function of the observation. */
public final class BackupPlanner {

  public BackupPlan plan(BackupObservation seen) {
    boolean deleted = seen.backup().getMetadata().getDeletionTimestamp() != null;
    Optional<StoredStatus> stored = seen.backup().getStatus() == null && !deleted ? StoredStatus.of(seen.backup()) : Optional.empty();
    Pass pass = new Pass(seen, stored.map(StoredStatus::status).orElse(seen.backup().known()));
    if (deleted) {
      new Removal(pass).plan();
    } else if (stored.isPresent()) {
      new BackupRun(pass).restored(stored.get());
    } else if (!seen.strayJobs().isEmpty()) {
      // Nobody would read their results, and they have the names that this backup's own Jobs need.
      pass.act(new BackupAction.DeleteJob(seen.strayJobs().getFirst()));
    } else {
      new BackupRun(pass).plan();
    }
    pass.deleteLingeringJob();
    return pass.finish();
  }
}
