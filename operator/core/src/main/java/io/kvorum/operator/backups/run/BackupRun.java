package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.RunType;
import io.kvorum.operator.backups.catalog.Sources;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumBackupStatus.Verification;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * One pass over a backup that stays.
 *
 * <ol>
 *   <li>Pending: the repository is listed if that is needed ({@link RepositoryCheck}). Then it waits for its turn (oldest first, see {@link Turns}) and for somebody to be read from, for an hour at most.
 *   <li>Running: its type, source and destination are written, then its Job is made. A Job that fails is followed by another after a pause that doubles, four in
 *       all; a chain that cannot take the delta makes it a full backup at once; a wrong key ends it at once. A Job whose pod does not run for half an hour has failed.
 *   <li>Completed, and Verifying when that is wanted, in the same way; Verified when the content is equal, Failed when it is not. A comparison that could not be
 *       made leaves it Completed.
 * </ol>
 */
final class BackupRun {
  static final int ATTEMPTS = 4;
  static final Duration TURN = Duration.ofHours(1);

  /** Within one second creation times do not tell who is older, and the younger may be seen first. */
  static final Duration SEEN_BY_ALL = Duration.ofSeconds(2);

  private static final String NOT_ALLOWED = "DestinationNotAllowed";

  private final Pass pass;
  private final BackupObservation seen;
  private final Instant at;
  private final KvorumBackupStatusBuilder status;

  BackupRun(Pass pass) {
    this.pass = pass;
    this.seen = pass.seen;
    this.at = pass.at;
    this.status = pass.status;
  }

  void plan() {
    switch (status.phase()) {
      case PENDING -> pending();
      case RUNNING -> running();
      case VERIFYING -> verifying();
      case COMPLETED, VERIFIED, FAILED -> settled();
    }
  }

  /** The object has come back without its status, and the pass has started from the copy in its annotation. */
  void restored(StoredStatus stored) {
    new Confirmation(pass).distrust();
    pass.requeue = Pass.PROMPT;
    if (status.artefact() == null) {
      return;
    }
    Optional<String> refusal = seen.cluster().flatMap(cluster -> DestinationRules.refusal(cluster, status.destination(), status.encryptionKeySecretRef()));
    if (refusal.isPresent()) {
      // The annotation is as much the user's text as the spec is.
      status.artefact(null).destination(null).verification(null);
      refuse(NOT_ALLOWED, refusal.get());
    } else if (status.destination().pvc() == null && !Objects.equals(stored.namespace(), seen.backup().getMetadata().getNamespace())) {
      pass.condition(KvorumBackupStatus.OWNS_DATA, Condition.Status.FALSE, "OtherNamespace", "it belongs to a KvorumBackup in the namespace " + stored.namespace());
    }
  }

  private void pending() {
    pass.requeue = Pass.WATCHING;
    Instant created = Instant.parse(seen.backup().getMetadata().getCreationTimestamp());
    if (Duration.between(created, at).abs().compareTo(SEEN_BY_ALL) < 0) {
      pass.requeue = SEEN_BY_ALL;
      return;
    }
    KvorumBackupSpec spec = seen.backup().getSpec();
    Optional<String> refusal =
        seen.cluster().filter(_ -> spec.destination() != null).flatMap(cluster ->
            DestinationRules.refusal(cluster, spec.destination(), spec.encryptionKeySecretRef()));
    if (refusal.isPresent()) {
      refuse(NOT_ALLOWED, refusal.get());
      return;
    }
    Optional<BackupSpec> own = seen.cluster().map(cluster -> cluster.getSpec().backup());
    Optional<Destination> destination = destination(spec, own);
    String key = spec.destination() != null ? spec.encryptionKeySecretRef() : own.map(BackupSpec::encryptionKeySecretRef).orElse("");
    if (seen.cluster().isPresent() && destination.isPresent() && !new RepositoryCheck(pass, this).passed(destination.get(), key)) {
      return;
    }
    pass.requeue = Pass.WATCHING;
    Optional<String> obstacle = obstacle();
    if (obstacle.isPresent()) {
      status.message("waiting: " + obstacle.get());
      if (destination.isPresent()) {
        // It keeps its place in the queue.
        pass.heartbeat();
      }
      if (Duration.between(created, at).compareTo(TURN) > 0) {
        refuse("NeverBegan", "could not start within " + TURN.toMinutes() + " minutes: " + obstacle.get());
      }
      return;
    }
    KvorumCluster cluster = seen.cluster().orElseThrow();
    status.destination(destination.orElseThrow());
    status.encryptionKeySecretRef(key);
    RunType.Choice choice = RunType.choose(spec.type(), own, status.destination(), status.encryptionKeySecretRef(), cluster.getStatus().clusterID(), seen.backups());
    status.type(choice.type());
    status.startedAt(Api.time(at));
    pass.well();
    pass.step(Phase.RUNNING);
    String why = choice.why().isEmpty() ? "" : "; full, because " + choice.why();
    pass.event(EventReason.BACKUP_STARTED, "a " + text(status.type()) + " backup to " + Places.uri(status.destination(), pass.id()) + why);
    take();
  }

  /** It fails before it has begun. */
  void refuse(String reason, String message) {
    status.startedAt(Api.time(at));
    failed(reason, message);
  }

  /** Why it cannot begin now; empty when it can. */
  private Optional<String> obstacle() {
    if (seen.cluster().isEmpty()) {
      return Optional.of("there is no KvorumCluster " + seen.backup().getSpec().clusterRef());
    }
    if (destination(seen.backup().getSpec(), Optional.ofNullable(seen.cluster().get().getSpec().backup())).isEmpty()) {
      return Optional.of("no destination is set; set spec.backup.destination in the cluster");
    }
    if (Sources.isHibernated(seen.cluster().get())) {
      return Optional.of("the cluster is hibernated");
    }
    Optional<KvorumBackup> other = seen.backups().stream()
        .filter(one -> one.getSpec().clusterRef().equals(seen.backup().getSpec().clusterRef()) && !one.getMetadata().getName().equals(pass.name))
        .filter(one -> Turns.isRunning(one, at) || (Turns.isQueued(one, at) && pass.isYoungerThan(one)))
        .findFirst();
    if (other.isPresent()) {
      return Optional.of("KvorumBackup " + other.get().getMetadata().getName() + " must finish first");
    }
    return Sources.choose(seen.cluster().get()).isPresent() ? Optional.empty() : Optional.of("no member is available to read from");
  }

  private static Optional<Destination> destination(KvorumBackupSpec spec, Optional<BackupSpec> own) {
    return Optional.ofNullable(spec.destination()).or(() -> own.map(BackupSpec::destination));
  }

  /** Makes the next Job that takes the backup, from a source that is chosen anew. */
  private void take() {
    Optional<String> source = seen.cluster().flatMap(cluster -> Sources.choose(cluster, lastSource()));
    if (source.isEmpty()) {
      status.message("waiting: no member is available to read from");
      pass.requeue = Pass.WATCHING;
      if (pass.since(status.heartbeatAt()).compareTo(TURN) > 0) {
        failed("SourceUnavailable", "no member was available to read from for " + TURN.toMinutes() + " minutes");
      }
      return;
    }
    status.source(source.get());
    status.clusterUID(seen.cluster().orElseThrow().getMetadata().getUid());
    pass.start(Kind.BACKUP);
  }

  /** Of the newest backup in the same place; empty when there is none, and when a Job of this backup has failed: then the member may be the reason. */
  private String lastSource() {
    return !status.source().isEmpty() ? "" : seen.backups().stream()
        .filter(one -> one.getSpec().clusterRef().equals(seen.backup().getSpec().clusterRef()) && Chains.usable(one))
        .filter(one -> status.destination().equals(one.known().destination()))
        .max(Chains.BY_AGE)
        .map(one -> one.known().source())
        .orElse("");
  }

  private void running() {
    if (status.job().isEmpty()) {
      Optional<KvorumBackup> writer = JobScope.writerOfSamePvc(seen).filter(_ -> !status.retryAfter().isEmpty());
      if (writer.isPresent()) {
        status.message("waiting: KvorumBackup " + writer.get().getMetadata().getName() + " is writing to the same PVC");
        pass.requeue = Pass.WATCHING;
      } else if (pass.rested()) {
        take();
      }
      return;
    }
    Optional<JobState> ended = pass.ended(Kind.BACKUP);
    if (ended.isEmpty()) {
      return;
    }
    JobResult result = ended.get().result().orElse(null);
    if (result != null && result.ok()) {
      completed(result);
    } else if (result != null && result.reason().equals(JobResult.DELTA_GAP) && status.type() == Type.DELTA) {
      pass.event(EventReason.BACKUP_DELTA_GAP, result.message() + "; taking a full backup instead");
      pass.step(Phase.RUNNING);
      status.type(Type.FULL);
      status.reason(JobResult.DELTA_GAP);
      status.message(result.message());
      pass.requeue = Pass.PROMPT;
    } else if (result != null && result.reason().equals(JobResult.FOREIGN_REPOSITORY)) {
      failed(result.reason(), "no backup was taken, because " + Places.address(status.destination()) + " holds backups of another cluster (the log of the Job "
          + status.job() + " names it). To get their data back, create the cluster with spec.bootstrap.recovery. To keep this cluster's data,"
          + " choose another destination or set spec.backup.allowSharedRepository");
    } else if (!again(ended.get(), result != null && result.reason().equals(JobResult.WRONG_KEY))) {
      failed(Pass.reason(ended.get()), Pass.message(ended.get()));
    }
  }

  private void completed(JobResult result) {
    record(result);
    pass.condition(KvorumBackupStatus.COMPLETED, Condition.Status.TRUE, "Published", "");
    pass.event(EventReason.BACKUP_COMPLETED, "revision " + result.toRevision() + ", " + status.size() + ", of which " + Sizes.text(result.newBytes()) + " were new");
    if (!result.hole().isEmpty()) {
      pass.event(EventReason.BACKUP_DELTA_GAP, result.hole());
    }
    if (!result.lockWarning().isEmpty()) {
      pass.event(EventReason.BACKUP_NOT_LOCKED, result.lockWarning());
    }
  }

  /** Puts a stored backup into the status, and goes on to its verification or to its end. */
  private void record(JobResult result) {
    pass.describe(result);
    // The data is as old as the start of the attempt that succeeded, however long that took.
    result.takenAt().map(Instant::parse).filter(taken -> !taken.isAfter(at) && Api.time(status.startedAt()).filter(taken::isAfter).isPresent())
        .ifPresent(taken -> status.startedAt(Api.time(taken)));
    status.completedAt(Api.time(at));
    pass.well();
    pass.step(seen.backup().getSpec().verify() ? Phase.VERIFYING : Phase.COMPLETED);
    pass.requeue = Pass.PROMPT;
  }

  private void verifying() {
    if (status.job().isEmpty()) {
      if (pass.rested()) {
        pass.start(Kind.VERIFY);
      }
      return;
    }
    Optional<JobState> ended = pass.ended(Kind.VERIFY);
    if (ended.isEmpty()) {
      return;
    }
    JobResult result = ended.get().result().orElse(null);
    boolean compared = result != null && (result.ok() || result.damaged());
    if (!compared && again(ended.get(), false)) {
      return;
    }
    boolean equal = compared && result.ok() && result.hashMatched();
    String text = equal ? "" : compared && result.ok() ? "the content hash of the restored data differs from the member's" : Pass.message(ended.get());
    status.verification(new Verification(
        Api.time(at), result == null ? 0 : result.restoredRevision(), equal, result == null ? 0 : result.seconds(), request(), text));
    if (equal) {
      pass.well();
      pass.condition(KvorumBackupStatus.VERIFIED, Condition.Status.TRUE, "HashMatched", "");
      pass.event(EventReason.BACKUP_VERIFIED, "restored to revision " + result.restoredRevision() + ", the content matches");
      pass.step(Phase.VERIFIED);
    } else {
      String why = !compared ? "NotCompared" : result.damaged() ? result.reason() : JobResult.HASH_MISMATCH;
      status.reason(why);
      status.message(text);
      pass.condition(KvorumBackupStatus.VERIFIED, compared ? Condition.Status.FALSE : Condition.Status.UNKNOWN, why, text);
      pass.event(EventReason.BACKUP_VERIFICATION_FAILED, why + ": " + text);
      pass.step(compared ? Phase.FAILED : Phase.COMPLETED);
    }
    pass.requeue = Pass.PROMPT;
  }

  /** Nothing is under way, until a verification is asked for or the backup has to be confirmed. Jobs that went well are deleted. */
  private void settled() {
    Confirmation confirmation = new Confirmation(pass);
    confirmation.distrustIfAdoptedUnchecked();
    boolean asked = isVerificationAsked(seen.backup(), status.build());
    Optional<String> refusal = confirmation.refusal();
    Optional<JobState> leftOver = seen.jobs().stream()
        .filter(job -> !job.name().equals(status.job()) && (job.phase() == JobState.Phase.SUCCEEDED || job.kind() == Kind.LIST && status.artefact() != null)).findFirst();
    if (refusal.isPresent()) {
      status.job("").reason(NOT_ALLOWED).message(refusal.get());
      pass.condition(KvorumBackupStatus.CONFIRMED, Condition.Status.FALSE, NOT_ALLOWED, refusal.get());
      if (asked) {
        status.verification(new Verification(Api.time(at), 0L, false, 0.0, request(), refusal.get()));
      }
    } else if (asked && status.job().isEmpty()) {
      pass.step(Phase.VERIFYING);
      pass.requeue = Pass.PROMPT;
      return;
    } else if (leftOver.isEmpty()) {
      confirmation.plan();
    }
    leftOver.ifPresent(job -> pass.act(new BackupAction.DeleteJob(job.name())));
  }

  /** Another attempt follows. */
  boolean again(JobState job, boolean hopeless) {
    if (hopeless || status.attempts() >= ATTEMPTS) {
      return false;
    }
    pass.event(EventReason.BACKUP_RETRIED, job.name() + ": " + Pass.reason(job) + ": " + Pass.message(job));
    status.reason(Pass.reason(job));
    pass.pause(job);
    return true;
  }

  private void failed(String reason, String message) {
    pass.step(Phase.FAILED);
    status.completedAt(Api.time(at));
    status.reason(reason);
    status.message(message);
    pass.condition(KvorumBackupStatus.COMPLETED, Condition.Status.FALSE, reason, message);
    pass.event(EventReason.BACKUP_FAILED, reason + ": " + message);
    pass.requeue = Pass.PROMPT;
  }

  static boolean isVerificationAsked(KvorumBackup backup, KvorumBackupStatus status) {
    String request = BackupKeys.VERIFY.text(backup);
    return status.artefact() != null && !request.isEmpty() && (status.verification() == null || !request.equals(status.verification().request()));
  }

  private String request() {
    return BackupKeys.VERIFY.text(seen.backup());
  }

  private static String text(Type type) {
    return type == Type.FULL ? "full" : "delta";
  }
}
