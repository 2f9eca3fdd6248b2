package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks a status that came from an annotation against the repository.
 *
 * <ol>
 *   <li>The status gets the condition Confirmed=Unknown, and loses the claims that no repository
 *       can confirm. A restore can use it at once, because a restore reads the repository itself.
 *   <li>When its cluster exists and allows the destination, one of the unconfirmed backups in that
 *       destination lists the repository in a Job.
 *   <li>That backup records the answer for all of them, so a restored namespace needs one Job and
 *       not hundreds. After a crash or a conflict, one of the rest lists the repository again.
 *   <li>A backup that is not found fails. It is looked for again after a delay that equals its age,
 *       because the volume with the repository may be restored later than the resource.
 * </ol>
 */
final class Confirmation {
  private static final Duration RETRY_MIN = Duration.ofMinutes(1);
  static final Duration RETRY_MAX = Duration.ofDays(1);
  private static final Duration WAITING = Duration.ofMinutes(2);

  /** These conditions only make the operator more careful, if they are false. */
  private static final Set<String> CAUTIONS =
      Set.of(
          KvorumBackupStatus.COMPLETED, KvorumBackupStatus.VERIFIED, KvorumBackupStatus.OWNS_DATA);

  private final Pass pass;

  Confirmation(Pass pass) {
    this.pass = pass;
  }

  /** Marks the status, which has just been read from the annotation, as a mere claim. */
  void distrust() {
    pass.status.serviceAccountName(null).progress(null);
    KvorumBackupStatus claimed = pass.status.build();
    pass.status
        .verification(null)
        .conditions(
            claimed.conditions().stream()
                .filter(one -> CAUTIONS.contains(one.type()))
                .filter(one -> one.status() == Condition.Status.FALSE)
                .toList());
    boolean wasVerified =
        claimed.phase() == Phase.VERIFIED
            || claimed
                .condition(KvorumBackupStatus.VERIFIED)
                .filter(one -> one.reason().equals(Provenance.VERIFIED_BEFORE))
                .isPresent();
    if (wasVerified) {
      pass.condition(
          KvorumBackupStatus.VERIFIED,
          Condition.Status.UNKNOWN,
          Provenance.VERIFIED_BEFORE,
          "the repository does not record verifications; verify the backup again");
    }
    markUnchecked();
  }

  /**
   * Marks a status that an operator before 0.5.0 may have taken from the annotation. Its id does
   * not match the resource's UID, or its time is impossible.
   */
  void distrustIfAdoptedUnchecked() {
    KvorumBackupStatus known = pass.status.build();
    if (!isUnchecked(pass.seen.backup(), pass.at)) {
      return;
    }
    boolean verifiedHere =
        known.verification() != null
            && known.verification().at().compareTo(creation()) > 0
            && known.verification().at().compareTo(Api.time(pass.at)) <= 0;
    if (verifiedHere) {
      markUnchecked();
    } else {
      distrust();
      pass.recordServiceAccount(known.jobServiceAccount());
    }
  }

  /** If the API server's time is in the future too, it is the operator's clock that is wrong. */
  static boolean isUnchecked(KvorumBackup backup, Instant at) {
    KvorumBackupStatus known = backup.known();
    return known.artefact() != null
        && known.condition(KvorumBackupStatus.CONFIRMED).isEmpty()
        && (!known.artefact().id().startsWith(Pass.idPrefix(backup))
            || (Provenance.isFromFuture(known, at) && !Provenance.created(backup).isAfter(at)));
  }

  private void markUnchecked() {
    pass.status.clusterUID("");
    if (pass.status.artefact() == null) {
      pass.step(Phase.FAILED);
      pass.condition(
          KvorumBackupStatus.CONFIRMED,
          Condition.Status.UNKNOWN,
          "NoData",
          "only the annotation reports this failure");
    } else {
      conclude(
          Condition.Status.UNKNOWN,
          Provenance.NOT_CHECKED,
          "the repository has not been listed yet");
    }
  }

  /** Returns why no Job may go to the destination that the backup claims, if none may. */
  Optional<String> refusal() {
    return pass.seen
        .cluster()
        .filter(_ -> isOpen(pass.status.build()))
        .flatMap(cluster ->
            DestinationRules.refusal(
                cluster, pass.status.destination(), pass.status.encryptionKeySecretRef()));
  }

  /** Continues the check of a backup that has no other Job. */
  void plan() {
    if (!isOpen(pass.status.build())) {
      return;
    }
    if (!pass.status.job().isEmpty()) {
      pass.ended(Kind.LIST).ifPresent(this::ended);
    } else if (pass.rested()) {
      // The cache may lack the Jobs of others, so the order must not depend on them.
      boolean young = pass.since(creation()).compareTo(BackupRun.SEEN_BY_ALL) < 0;
      pass.requeue = young ? BackupRun.SEEN_BY_ALL : WAITING;
      var rivals = siblings(one -> isOpen(one.known()) || isUnchecked(one, pass.at));
      if (!young && pass.seen.cluster().isPresent() && rivals.stream().noneMatch(this::goesFirst)) {
        pass.start(Kind.LIST);
      }
    }
  }

  static boolean isOpen(KvorumBackupStatus status) {
    return status.artefact() != null
        && status
            .condition(KvorumBackupStatus.CONFIRMED)
            .filter(one -> one.status() != Condition.Status.TRUE)
            .isPresent();
  }

  /** Returns the other backups that the same listing can confirm. */
  private List<KvorumBackup> siblings(Predicate<KvorumBackup> open) {
    String cluster = pass.seen.backup().getSpec().clusterRef();
    return pass.seen.backups().stream()
        .filter(one -> !one.getMetadata().getName().equals(pass.name) && !one.isMarkedForDeletion())
        .filter(one -> one.getSpec().clusterRef().equals(cluster))
        .filter(one -> open.test(one) && one.known().phase().isFinal())
        .filter(one -> pass.status.destination().equals(one.known().destination()))
        .filter(one ->
            pass.status.encryptionKeySecretRef().equals(one.known().encryptionKeySecretRef()))
        .toList();
  }

  private boolean goesFirst(KvorumBackup sibling) {
    boolean due = Api.time(sibling.known().retryAfter()).filter(pass.at::isBefore).isEmpty();
    return !sibling.known().job().isEmpty() || (due && pass.isYoungerThan(sibling));
  }

  private void ended(JobState job) {
    Optional<RepositoryListing> listing = RepositoryListing.of(job);
    Map<String, JobResult> stored =
        listing.stream()
            .flatMap(all -> all.backups().stream())
            .filter(one -> !one.deferred())
            .collect(Collectors.toMap(JobResult::id, one -> one, (one, _) -> one));
    Optional<String> doubt =
        listing.isEmpty()
            ? Optional.of("the repository could not be listed: " + Pass.message(job))
            : Optional.of("only the end of the listing could be read from the Job's log")
                .filter(_ -> !listing.get().complete());
    boolean refutedBefore = Provenance.isRefuted(pass.status.build());
    record(stored, doubt);
    if (!refutedBefore && Provenance.isRefuted(pass.status.build())) {
      pass.event(EventReason.BACKUP_FAILED, pass.status.reason() + ": " + pass.status.message());
    }
    List<BackupAction.WriteStatuses.Update> updates = new ArrayList<>();
    for (KvorumBackup sibling : siblings(one -> isOpen(one.known()))) {
      // The Job may not have been asked for this delta, which then gets a listing of its own.
      boolean omitted =
          listing.filter(RepositoryListing::omitsDeltas).isPresent()
              && sibling.known().type() == Type.DELTA
              && !stored.containsKey(sibling.known().artefact().id());
      if (sibling.known().job().isEmpty() && !omitted) {
        Pass other = new Pass(pass.seen.about(sibling), sibling.known());
        new Confirmation(other).record(stored, doubt);
        updates.add(new BackupAction.WriteStatuses.Update(sibling, other.finish().status()));
      }
    }
    pass.act(
        updates.isEmpty()
            ? new BackupAction.DeleteJob(job.name())
            : new BackupAction.WriteStatuses(updates));
    pass.requeue = Pass.PROMPT;
  }

  private void record(Map<String, JobResult> stored, Optional<String> doubt) {
    JobResult entry = stored.get(pass.artefactId());
    if (entry != null) {
      found(entry);
    } else if (doubt.isEmpty()) {
      String uri = Places.uri(pass.status.destination(), pass.artefactId());
      conclude(Condition.Status.FALSE, JobResult.NOT_FOUND, "the repository has no " + uri);
      retryLater();
    } else {
      Condition before = pass.status.build().condition(KvorumBackupStatus.CONFIRMED).orElseThrow();
      if (before.status() == Condition.Status.FALSE) {
        conclude(before.status(), before.reason(), before.message());
      } else {
        conclude(Condition.Status.UNKNOWN, "NotListed", doubt.get());
      }
      retryLater();
    }
  }

  /** Replaces all claims about the stored backup by what the repository has recorded. */
  void found(JobResult entry) {
    pass.describe(entry);
    String taken = entry.takenAt().orElse("");
    if (taken.isEmpty() || Provenance.isFuture(taken, pass.at)) {
      conclude(
          Condition.Status.FALSE,
          "InvalidTime",
          "the repository records the time '%s', which is invalid or in the future; check the clocks"
              .formatted(entry.toTime()));
      retryLater();
      return;
    }
    pass.status.startedAt(taken).completedAt(taken).source(entry.member());
    pass.condition(KvorumBackupStatus.COMPLETED, Condition.Status.TRUE, StoredStatus.FOUND, "");
    conclude(Condition.Status.TRUE, StoredStatus.FOUND, "");
  }

  /** Records the answer, and derives the phase from it and from the last verification. */
  private void conclude(Condition.Status confirmed, String reason, String message) {
    pass.condition(KvorumBackupStatus.CONFIRMED, confirmed, reason, message);
    Optional<Condition> verified = pass.status.build().condition(KvorumBackupStatus.VERIFIED);
    Condition.Status intact = verified.map(Condition::status).orElse(Condition.Status.UNKNOWN);
    if (confirmed == Condition.Status.FALSE) {
      pass.step(Phase.FAILED);
      pass.status.reason(reason).message(message);
    } else if (intact == Condition.Status.FALSE) {
      pass.step(Phase.FAILED);
      pass.status.reason(verified.get().reason()).message(verified.get().message());
    } else {
      pass.step(intact == Condition.Status.TRUE ? Phase.VERIFIED : Phase.COMPLETED);
      pass.status.reason("").message(message);
    }
  }

  private void retryLater() {
    long ageSeconds = Duration.between(Instant.parse(creation()), pass.at).toSeconds();
    long seconds = Math.clamp(ageSeconds, RETRY_MIN.toSeconds(), RETRY_MAX.toSeconds());
    pass.status.retryAfter(Api.time(pass.at.plusSeconds(seconds)));
  }

  private String creation() {
    return pass.seen.backup().getMetadata().getCreationTimestamp();
  }
}
