package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.files.FileErrors;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;

/**
 * Makes room when a Job of the operator finds its backup PVC full. It deletes no backup, because
 * the operator decides which ones are kept.
 *
 * <ol>
 *   <li>It refuses if the newest backup is broken, because the operator takes that one for the last
 *       restorable chain.
 *   <li>It collects garbage, with what the failed attempt has written.
 *   <li>If that has freed more than the attempt's own files, the backup is tried once more.
 *   <li>Otherwise it reports {@code DestinationFull}, upon which the operator applies retention.
 * </ol>
 */
final class FullVolumeCleanup implements ClusterBackupCommand.FollowUp {
  /** The variable with the grace period. The operator sets 0 if no other backup uses the PVC. */
  static final String GRACE = "KVORUM_BACKUP_GRACE_WHEN_FULL";

  private final Duration grace;
  private final PrintStream err;
  private boolean retried;

  FullVolumeCleanup(Duration grace, PrintStream err) {
    this.grace = grace;
    this.err = err;
  }

  @Override
  public void run(Repository repository, PublishedBackup backup, JsonObject result) {
    // A backup that has found space needs no cleanup.
  }

  @Override
  public void recover(Repository repository, Sources sources, IOException failure)
      throws IOException {
    boolean ofDestination =
        failure instanceof BackupException known
            && known.reason() == Reason.DESTINATION_UNAVAILABLE;
    if (!ofDestination || !FileErrors.isDiskFull(failure)) {
      throw failure;
    }
    List<PublishedBackup> backups = repository.backups().backups();
    if (!backups.isEmpty() && repository.broken(backups).containsKey(backups.getLast().id())) {
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE,
          "no space left on the backup PVC, and nothing is deleted, because the newest backup, "
              + backups.getLast().id()
              + ", cannot be restored; enlarge the PVC",
          failure);
    }
    int own = repository.abandonUploads();
    Repository.Collected collected = repository.collect(grace);
    if (retried || collected.objects() + collected.partial() <= own) {
      throw new BackupException(
          Reason.DESTINATION_FULL,
          "no space left on the backup PVC; lower the retention, delete KvorumBackups or enlarge"
              + " the PVC",
          failure);
    }
    retried = true;
    err.println("backup: the volume was full; trying again after a garbage collection");
  }
}
