package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.BackupOwnership;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.DeltaReduction;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Artefact;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Readiness;
import io.kvorum.operator.shared.status.Readiness.State;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One pass over one backup while it is being planned: its status, and the Jobs of its present step. A step's Jobs are numbered; one of an earlier step that has the
 * same name is deleted first.
 */
final class Pass {
  static final Duration DEADLINE = Duration.ofHours(12);
  static final Duration STALLED = Duration.ofMinutes(30);
  static final Duration PROMPT = Duration.ofSeconds(1);
  static final Duration WATCHING = Duration.ofSeconds(15);

  private static final Duration HEARTBEAT = Duration.ofSeconds(20);
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(15);
  private static final int LONGEST_PAUSE = 6;
  private static final Duration IDLE = Duration.ofMinutes(10);

  final BackupObservation seen;
  final Instant at;
  final String name;
  final KvorumBackupStatusBuilder status;
  Duration requeue = IDLE;
  private final List<PlannedEvent> events = new ArrayList<>();
  private Optional<BackupAction> action = Optional.empty();

  /** @param known the status that the pass starts from */
  Pass(BackupObservation seen, KvorumBackupStatus known) {
    this.seen = seen;
    this.at = seen.at();
    this.name = seen.backup().getMetadata().getName();
    this.status = KvorumBackupStatusBuilder.builder(known).progress(null).observedGeneration(seen.backup().getMetadata().getGeneration());
  }

  BackupPlan finish() {
    if (!status.build().jobServiceAccount().isEmpty()) {
      status.serviceAccountName(status.build().jobServiceAccount());
    }
    status.conditions(readiness(status.build()).addTo(status.conditions(), status.observedGeneration(), at));
    return new BackupPlan(status.message(cut(status.message())).build(), action, events, requeue);
  }

  /** A backup is ready when it is stored, and verified if its spec asks for that. */
  private Readiness readiness(KvorumBackupStatus now) {
    String phase = Api.word(now.phase());
    Optional<Condition> doubt = now.condition(KvorumBackupStatus.CONFIRMED).filter(one -> one.status() != Condition.Status.TRUE);
    boolean unverified = seen.backup().getSpec().verify() && (now.verification() == null || !now.verification().hashMatched());
    if (now.phase() == Phase.FAILED || (now.phase() == Phase.COMPLETED && unverified && now.verification() != null)) {
      return new Readiness(State.FAILED, now.reason().isEmpty() ? phase : now.reason(), now.message());
    }
    if (doubt.isPresent()) {
      return new Readiness(Provenance.isRefuted(now) ? State.FAILED : State.PROGRESSING, doubt.get().reason(), doubt.get().message());
    }
    return now.usable() && !(unverified && now.phase() == Phase.VERIFYING)
        ? new Readiness(State.READY, phase, "") : new Readiness(State.PROGRESSING, phase, now.phase() == Phase.PENDING ? now.message() : "");
  }

  /** The next step begins: no Job, no attempt. */
  void step(Phase next) {
    status.phase(next).job("").attempts(0).retryAfter("").heartbeatAt(Api.time(at));
  }

  /** Nothing is wrong any more. */
  void well() {
    status.reason("").message("");
  }

  void condition(String kind, Condition.Status holds, String why, String text) {
    String since = TransitionTime.of(status.conditions().stream().filter(one -> one.type().equals(kind)).findFirst(), holds, at);
    List<Condition> all = new ArrayList<>(status.conditions());
    all.removeIf(one -> one.type().equals(kind));
    all.add(new Condition(kind, holds, why, cut(text), since, status.observedGeneration()));
    status.conditions(all);
  }

  private static String cut(String text) {
    return text.length() <= 1024 ? text : text.substring(0, 1024);
  }

  /** Makes the next Job of the step, once an earlier one of that name is gone. */
  void start(Kind kind) {
    String job = BackupJob.name(name, kind, status.attempts() + 1);
    requeue = PROMPT;
    if (seen.jobs().stream().anyMatch(one -> one.name().equals(job))) {
      act(new BackupAction.DeleteJob(job));
      return;
    }
    status.attempts(status.attempts() + 1);
    status.job(job);
    status.retryAfter("");
    status.heartbeatAt(Api.time(at));
    create(kind);
  }

  void create(Kind kind) {
    long rate = seen.cluster().map(cluster -> cluster.getSpec().backup()).map(BackupSpec::throttle).orElse(0L);
    boolean shared = kind == Kind.BACKUP
        && seen.cluster().filter(cluster -> new BackupOwnership(cluster, seen.backups()).needsPermission(status.destination())).isPresent();
    seen.cluster().ifPresent(cluster -> recordServiceAccount(cluster.getSpec().backup() == null ? "" : cluster.getSpec().backup().serviceAccountName()));
    // A list needs no key, and a wrong key is for the backup to report.
    String key = kind == Kind.LIST ? "" : status.encryptionKeySecretRef();
    act(new BackupAction.CreateJob(
        status.job(), kind, kind == Kind.BACKUP ? id() : artefactId(), new BackupStorage(status.destination(), key), status.type(),
        kind == Kind.BACKUP ? status.source() : "", kind == Kind.BACKUP ? rate : 0, DEADLINE, shared));
    requeue = WATCHING;
  }

  /** Jobs that run after the cluster was deleted need its identity. The empty name stands for the namespace's default. */
  void recordServiceAccount(String account) {
    status.serviceAccountName(account.isEmpty() ? null : account);
    if (account.isEmpty()) {
      status.conditions(status.conditions().stream().filter(one -> !one.type().equals(KvorumBackupStatus.SERVICE_ACCOUNT)).toList());
    } else {
      condition(KvorumBackupStatus.SERVICE_ACCOUNT, Condition.Status.TRUE, "TakenFromCluster", account);
    }
  }

  /** The Job under way once it has ended, or is given up since its pod never runs. */
  Optional<JobState> ended(Kind kind) {
    requeue = WATCHING;
    Optional<JobState> job = seen.jobs().stream().filter(one -> one.name().equals(status.job())).findFirst();
    if (job.isEmpty()) {
      // A crash came before it was made, somebody deleted it, or the API server refuses it.
      JobState absent = new JobState(status.job(), kind, JobState.Phase.WAITING, Optional.empty(), "the Job could not be created; see the Events of this backup");
      if (isGivenUp(kind)) {
        return Optional.of(absent);
      }
      if (status.reason().equals(Turns.STALLED)) {
        status.message(absent.message());
      }
      create(kind);
      return Optional.empty();
    }
    return switch (job.get().phase()) {
      case SUCCEEDED, FAILED -> job;
      case RUNNING -> {
        running(job.get());
        yield Optional.empty();
      }
      case WAITING -> {
        if (!job.get().message().isEmpty()) {
          status.message(job.get().message());
        }
        yield isGivenUp(kind) ? job : Optional.empty();
      }
    };
  }

  /** Marks a backup whose pod is late, and returns whether the attempt has failed. The reason of a deletion holds its step. */
  private boolean isGivenUp(Kind kind) {
    Duration waited = since(status.heartbeatAt());
    if (kind != Kind.DELETE && waited.compareTo(Turns.START) >= 0) {
      status.reason(Turns.STALLED);
    }
    return waited.compareTo(STALLED) > 0;
  }

  /** Replaces why the pod waited, and why the attempt before failed, by the progress. Rates change also while a Job hangs, so only the amount counts. */
  private void running(JobState job) {
    if (job.kind() == Kind.DELETE) {
      heartbeat();
      return;
    }
    String before = Api.orEmpty(seen.backup().known().progress());
    // Without an amount, the log could not be read this time.
    String amount = job.amount().isEmpty() ? before : job.amount();
    status.progress(amount.isEmpty() ? null : amount);
    if (!job.message().isEmpty() || before.isEmpty()) {
      if (!amount.equals(before) || (before.isEmpty() && !status.message().isEmpty())) {
        status.heartbeatAt(Api.time(at));
      }
      status.message(job.message());
    }
    if (!status.reason().equals(JobResult.DELTA_GAP)) {
      status.reason("");
    }
  }

  /** Shows that the backup is still being worked on, without a write in every pass. */
  void heartbeat() {
    if (status.heartbeatAt().isEmpty() || since(status.heartbeatAt()).compareTo(HEARTBEAT) >= 0) {
      status.heartbeatAt(Api.time(at));
    }
  }

  /** Puts the details of a stored backup into the status. */
  void describe(JobResult result) {
    String id = result.id().isEmpty() ? id() : result.id();
    status.type(result.type().equals("full") ? Type.FULL : result.type().equals("delta") ? Type.DELTA : status.type());
    status.artefact(new Artefact(
        id, Places.uri(status.destination(), id), result.sizeBytes(), result.newBytes(), result.sha256(), result.fromRevision(), result.toRevision(),
        result.clusterID(), result.version(), result.contentHash(), result.contentHashRevision(), result.contentHashCompactRevision(), result.previous(),
        result.previousSha256()));
    status.size(Sizes.text(result.sizeBytes()));
    if (!result.hole().isEmpty()) {
      condition(KvorumBackupStatus.CONTIGUOUS, Condition.Status.FALSE, JobResult.DELTA_GAP, result.hole());
    }
  }

  /** Deletes a Job whose result has been read, if a sidecar keeps its pod, and with it the repository's volume, in use. */
  void deleteLingeringJob() {
    if (action.isEmpty()) {
      seen.jobs().stream().filter(job -> job.lingers() && !job.name().equals(status.job())).findFirst()
          .ifPresent(job -> act(new BackupAction.DeleteJob(job.name())));
    }
  }

  /** Finished backups have no timers, so the newest one reduces old deltas, and has those checked that a wrong clock has dated. */
  void maintainOthers() {
    List<KvorumBackup> own = seen.ofCluster();
    if (action.isPresent() || !status.phase().isFinal() || DeltaReduction.newestFinished(own).filter(one -> one.getMetadata().getName().equals(name)).isEmpty()) {
      return;
    }
    action = DeltaReduction.plan(new Chains(own)).stream().<BackupAction>map(step -> step).findFirst()
        .or(() -> own.stream().filter(one -> !one.getMetadata().getName().equals(name) && one.known().phase().isFinal() && Confirmation.isUnchecked(one, at)).findFirst().map(this::distrust));
    action.ifPresent(_ -> requeue = PROMPT);
  }

  private BackupAction distrust(KvorumBackup backup) {
    Pass other = new Pass(seen.about(backup), backup.known());
    new Confirmation(other).distrustIfAdoptedUnchecked();
    return new BackupAction.WriteStatuses(List.of(new BackupAction.WriteStatuses.Update(backup, other.finish().status())));
  }

  void pause(JobState job) {
    Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.min(status.attempts() - 1, LONGEST_PAUSE));
    status.job("");
    status.retryAfter(Api.time(at.plus(pause)));
    status.message(message(job));
    requeue = pause;
    if (job.phase() == JobState.Phase.WAITING) {
      act(new BackupAction.DeleteJob(job.name()));
    }
  }

  boolean rested() {
    Duration left = Api.time(status.retryAfter()).map(moment -> Duration.between(at, moment))
        .filter(time -> time.compareTo(status.attempts() > 0 ? STALLED : Confirmation.RETRY_MAX) <= 0) // A longer pause was set by a clock that was ahead.
        .orElse(Duration.ZERO);
    requeue = left.isPositive() ? left : PROMPT;
    return !left.isPositive();
  }

  static String reason(JobState job) {
    return job.result().map(JobResult::reason).filter(text -> !text.isEmpty()).orElse(job.phase() == JobState.Phase.WAITING ? Turns.STALLED : "NoResult");
  }

  static String message(JobState job) {
    return job.result().map(JobResult::message).filter(text -> !text.isEmpty()).orElse(job.message().isEmpty() ? "the Job ended without a result" : job.message());
  }

  /** Its name in the repository. Each object has its own, and so has the full backup in place of a delta. */
  String id() {
    boolean instead = seen.backup().getSpec().type() == Type.DELTA && status.type() == Type.FULL;
    return idPrefix(seen.backup()) + (instead ? "-full" : "");
  }

  /** Returns the beginning of the id of every backup that this very resource has taken. */
  static String idPrefix(KvorumBackup backup) {
    String uid = backup.getMetadata().getUid();
    return backup.getMetadata().getName() + "-" + uid.substring(0, Math.min(8, uid.length()));
  }

  boolean isYoungerThan(KvorumBackup other) {
    Comparator<KvorumBackup> order =
        Comparator.comparing((KvorumBackup one) -> one.getMetadata().getCreationTimestamp()).thenComparing(one -> one.getMetadata().getName());
    return order.compare(other, seen.backup()) < 0;
  }

  String artefactId() {
    return status.artefact() == null ? id() : status.artefact().id();
  }

  Duration since(String moment) {
    return Api.time(moment).map(then -> Duration.between(then, at).abs()).orElse(Duration.ZERO);
  }

  void act(BackupAction next) {
    action = Optional.of(next);
    if (requeue.compareTo(WATCHING) > 0) {
      requeue = WATCHING;
    }
  }

  void event(EventReason reason, String message) {
    events.add(new PlannedEvent(reason, "", name + ": " + message));
  }
}
