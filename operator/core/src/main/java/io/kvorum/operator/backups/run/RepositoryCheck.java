package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.BackupOwnership;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.EventReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lists the repository with a Job while a backup is still Pending, to find a backup that was taken
 * under the same name. A GitOps tool that deletes and re-applies a KvorumBackup brings back neither
 * its status nor its annotations, so the stored backup is adopted. Backups that the operator or its
 * tools named need no list.
 *
 * <p>The condition RepositoryChecked records the answer, so a crash repeats at most the Job.
 */
final class RepositoryCheck {
  private static final int LISTINGS_MAX = 8;

  private final Pass pass;
  private final BackupRun run;
  private final BackupOwnership ownership;

  RepositoryCheck(Pass pass, BackupRun run) {
    this.pass = pass;
    this.run = run;
    this.ownership = new BackupOwnership(pass.seen.cluster().orElseThrow(), pass.seen.backups());
  }

  /** Returns true if the backup may proceed, and false if this reconcile ends here. */
  boolean passed(Destination destination, String key) {
    if (!destination.equals(pass.status.destination()) && pass.status.destination() != null) {
      // The user has changed the cluster's destination, so the old answer and Job do not count.
      if (!pass.status.job().isEmpty()) {
        pass.act(new BackupAction.DeleteJob(pass.status.job()));
      }
      pass.step(Phase.PENDING);
      pass.status.destination(null).conditions(List.of());
      pass.requeue = Pass.PROMPT;
      return false;
    }
    boolean checked =
        pass.status.build().condition(KvorumBackupStatus.REPOSITORY_CHECKED).isPresent();
    if (checked || (pass.status.job().isEmpty() && !isNeeded())) {
      return true;
    }
    pass.status.destination(destination).encryptionKeySecretRef(key);
    if (!pass.status.job().isEmpty()) {
      pass.ended(Kind.LIST).ifPresent(this::ended);
    } else if (pass.status.attempts() == 0 && isCrowded()) {
      pass.status.message("waiting: older backups must list the repository first");
      pass.heartbeat();
    } else if (pass.rested()) {
      pass.start(Kind.LIST);
    }
    return false;
  }

  /** Without a cluster id, the older backups wait for the cluster, which may wait for this one. */
  private boolean isCrowded() {
    var older = pass.seen.ofCluster().stream().filter(pass::isYoungerThan);
    return isNamedByUser()
        && !ownership.clusterId().isEmpty()
        && older.filter(one -> Turns.isQueued(one, pass.at)).count() >= LISTINGS_MAX;
  }

  private boolean isNeeded() {
    if (ownership.clusterId().isEmpty()) {
      // The backup cannot begin yet, but the cluster may be waiting for it.
      return ownership.beginsWith(pass.name);
    }
    return isNamedByUser();
  }

  private boolean isNamedByUser() {
    Map<String, String> labels = pass.seen.backup().getMetadata().getLabels();
    return labels == null || !labels.containsKey(ClusterKeys.CLUSTER.name());
  }

  private void ended(JobState job) {
    Optional<RepositoryListing> listing = RepositoryListing.of(job);
    if (listing.isPresent()) {
      decide(listing.get());
      pass.act(new BackupAction.DeleteJob(job.name()));
      pass.requeue = Pass.PROMPT;
    } else if (!run.again(job, false)) {
      run.refuse(Pass.reason(job), Pass.message(job));
    }
  }

  private void decide(RepositoryListing listing) {
    Destination destination = pass.status.destination();
    boolean holdsOwn =
        ownership.hasBackupIn(destination)
            || listing.backups().stream().anyMatch(one -> ownership.isOwnId(one.clusterID()));
    Optional<JobResult> earlier = earlier(listing, holdsOwn);
    if (earlier.isPresent()) {
      adopt(earlier.get());
    } else {
      pass.step(Phase.PENDING);
      pass.well();
      pass.condition(KvorumBackupStatus.REPOSITORY_CHECKED, Condition.Status.TRUE, "Listed", "");
    }
  }

  /** Returns the newest backup that a KvorumBackup of this name took, see {@link Pass#id}. */
  private Optional<JobResult> earlier(RepositoryListing listing, boolean holdsOwn) {
    if (!isNamedByUser() && !ownership.beginsWith(pass.name)) {
      return Optional.empty();
    }
    List<JobResult> named =
        listing.backups().reversed().stream()
            .filter(one -> StoredStatus.isIdOf(pass.name, one.id()) && !one.deferred())
            .toList();
    Destination destination = pass.status.destination();
    boolean restored = ownership.beginsWith(pass.name) || ownership.isRestoredFrom(destination);
    // In a shared repository, another cluster can have a backup of the same name.
    boolean shared = !restored && (holdsOwn || ownership.isSharingAllowed(destination));
    return named.stream()
        .filter(one -> ownership.isOwnId(one.clusterID()))
        .findFirst()
        .or(() -> named.stream().filter(_ -> !shared).findFirst());
  }

  private void adopt(JobResult found) {
    pass.status.completedAt(Api.time(pass.at));
    new Confirmation(pass).found(found);
    if (!ownership.isOwnId(found.clusterID())) {
      pass.condition(
          KvorumBackupStatus.OWNS_DATA,
          Condition.Status.FALSE,
          "OtherCluster",
          "it is a backup of another cluster, " + found.clusterID());
    }
    if (pass.status.phase() == Phase.FAILED) {
      pass.event(EventReason.BACKUP_FAILED, pass.status.reason() + ": " + pass.status.message());
      return;
    }
    if (pass.seen.backup().getSpec().verify()) {
      pass.step(Phase.VERIFYING);
    }
    String message =
        ("no new backup was taken, because %s was taken under this name at %s, of cluster %s. For a"
                + " new backup, create a KvorumBackup with another name")
            .formatted(pass.status.artefact().uri(), pass.status.completedAt(), found.clusterID());
    pass.condition(
        KvorumBackupStatus.COMPLETED, Condition.Status.TRUE, StoredStatus.FOUND, message);
    pass.status.message(message);
    pass.event(EventReason.BACKUP_FOUND, message);
  }
}
