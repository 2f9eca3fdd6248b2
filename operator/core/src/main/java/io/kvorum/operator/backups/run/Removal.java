package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.RecordedDeltas;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.status.EventReason;
import java.util.Optional;

/**
 * One pass over a backup whose object is being deleted: with the policy Delete the artefact goes by a Job, once nothing builds on it any more and nothing of it is
 * under way. When no Job can do that (the namespace goes, or ten in a row failed) the artefact stays and the user is told: an object must not stay for ever.
 * The artefact also stays after an orphan deletion, and when it may be another backup's.
 */
final class Removal {
  static final int ATTEMPTS = 10;

  /** These take about two days. */
  private static final int OUTAGE_ATTEMPTS = 180;

  private static final String DELETING = "Deleting";

  private final Pass pass;

  Removal(Pass pass) {
    this.pass = pass;
  }

  void plan() {
    pass.requeue = Pass.WATCHING;
    KvorumBackupStatusBuilder status = pass.status;
    if (neededByRestore()) {
      status.message("the deletion waits for " + pass.seen.restores().getFirst() + ", which restores this backup");
      return;
    }
    // A run that was cut off may have published what nobody has read yet.
    boolean nothing = status.destination() == null || (status.artefact() == null && status.phase() != Phase.RUNNING);
    if (pass.seen.backup().getSpec().deletionPolicy() == DeletionPolicy.RETAIN || nothing) {
      release();
      return;
    }
    // The condition is written before the reconciler deletes the marker that tells of the orphan deletion.
    if (pass.seen.orphaned() || Chains.deletesData(status.build(), Condition.Status.FALSE)) {
      pass.condition(KvorumBackupStatus.DELETES_DATA, Condition.Status.FALSE, "Orphaned", "");
      keep("the backup was deleted with --cascade=orphan");
      return;
    }
    if (!StoredStatus.ownsData(status.build())) {
      keep(status.build().condition(KvorumBackupStatus.OWNS_DATA).orElseThrow().message());
      return;
    }
    Optional<String> doubt = new Confirmation(pass).refusal()
        .or(() -> status.build().condition(KvorumBackupStatus.CONFIRMED).filter(one -> one.status() == Condition.Status.FALSE).map(Condition::message));
    if (doubt.isPresent()) {
      keep(doubt.get());
      return;
    }
    if (pass.seen.namespaceEnds()) {
      keep("its namespace is being deleted");
      return;
    }
    pass.condition(KvorumBackupStatus.DELETES_DATA, Condition.Status.TRUE, "DeletionPolicy", "");
    Optional<JobState> active = pass.seen.jobs().stream()
        .filter(job -> job.kind() != Kind.DELETE && (job.phase() == JobState.Phase.WAITING || job.phase() == JobState.Phase.RUNNING)).findFirst();
    Optional<String> obsolete = active.map(JobState::name).or(() -> pass.seen.strayJobs().stream().findFirst());
    if (obsolete.isPresent()) {
      pass.act(new BackupAction.DeleteJob(obsolete.get()));
      return;
    }
    Optional<KvorumBackup> dependent = new Chains(pass.seen.backups()).dependents(pass.seen.backup()).stream().findFirst();
    if (dependent.isPresent()) {
      status.message("waiting for the deletion of KvorumBackup " + dependent.get().getMetadata().getName() + ", which depends on this one");
      return;
    }
    if (!status.reason().equals(DELETING)) {
      pass.step(status.phase());
      status.reason(DELETING);
      pass.start(Kind.DELETE);
    } else if (!status.job().isEmpty()) {
      pass.ended(Kind.DELETE).ifPresent(this::afterwards);
    } else if (pass.rested()) {
      pass.start(Kind.DELETE);
    }
  }

  /** A restore finds the data through this object, so it stays with either policy. Once the deletion of the data is decided, {@link Places} refuses restores. */
  private boolean neededByRestore() {
    KvorumBackupStatus status = pass.status.build();
    return !pass.seen.restores().isEmpty() && status.usable() && !pass.seen.namespaceEnds() && !Chains.deletesData(status, Condition.Status.TRUE);
  }

  private void afterwards(JobState job) {
    boolean gone = job.result().map(result -> result.ok() || result.reason().equals(JobResult.NOT_FOUND)).orElse(job.phase() == JobState.Phase.SUCCEEDED);
    // Nobody looks after a chain that retention has given up, so its deletion outlasts an outage.
    boolean patient = Retention.ours(pass.seen.backup()) && pass.seen.cluster().isPresent() && Pass.reason(job).equals("DestinationUnavailable");
    if (gone) {
      // Kubernetes keeps only the end of the result for a long chain.
      boolean locked = job.result().map(JobResult::deferred).orElse(job.output().contains("\"deferred\":true"));
      pass.event(EventReason.BACKUP_DELETED, locked ? "the storage still locks this backup; a later deletion in its repository removes the data" : "the stored data of this backup was deleted");
      pass.act(new BackupAction.Release());
    } else if (pass.status.attempts() >= (patient ? OUTAGE_ATTEMPTS : ATTEMPTS)) {
      // The credentials may be gone as well.
      keep(Pass.message(job));
    } else {
      pass.pause(job);
    }
  }

  private void keep(String why) {
    if (release()) {
      pass.event(EventReason.BACKUP_ARTEFACT_KEPT, "the stored data at " + Places.uri(pass.status.destination(), pass.artefactId()) + " is kept: " + why);
    }
  }

  /** Releases an object whose data stays. Returns false if that data must first be protected from the deletion of its chain. */
  private boolean release() {
    // An object that came back for a verification is no wish to keep the data, unless retained deltas build on it.
    boolean recorded = Retention.ours(pass.seen.backup()) && Provenance.isAdopted(pass.status.build()) && pass.seen.backups().stream().anyMatch(one -> RecordedDeltas.of(one).mayContain(pass.name));
    Optional<KvorumBackup> base = new Chains(pass.seen.backups()).previous(pass.seen.backup())
        .filter(one -> (!recorded || BackupKeys.KEEP_DEPENDENTS.isOn(pass.seen.backup())) && !pass.seen.namespaceEnds() && Retention.ours(one) && !BackupKeys.KEEP_DEPENDENTS.isOn(one));
    pass.act(base.<BackupAction>map(BackupAction.KeepDependents::new).orElseGet(BackupAction.Release::new));
    pass.requeue = Pass.PROMPT;
    return base.isEmpty();
  }
}
