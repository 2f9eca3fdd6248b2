package io.kvorum.operator.backups.schedule;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.backups.catalog.ScheduledRuns;
import io.kvorum.operator.backups.catalog.Sources;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupScheduleSpec;
import io.kvorum.operator.crd.KvorumBackupScheduleStatus;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.schedule.Cron;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Readiness;
import io.kvorum.operator.shared.status.Readiness.State;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Decides what one pass over a schedule does: a pure function of the observation.
 *
 * <ol>
 *   <li>The last moment that the expression names is due until a run has served it. Earlier ones that nobody served are counted as missed: they become one run.
 *   <li>With {@code immediate}, the minute of the creation is the first moment. It is due when the cluster is ready.
 *   <li>A moment further back than {@code startingDeadlineSeconds} is missed as well; one that passes while the schedule is suspended is not counted at all.
 *   <li>A due run waits while another backup of the cluster has its turn ({@link Turns}), and while the cluster is hibernated. Each Nth run is verified, the first included.
 *   <li>When nothing is due, one backup that retention does not keep is deleted.
 * </ol>
 */
public final class SchedulePlanner {
  /** Moments that are counted at most after a long absence. */
  static final long MOST_MISSED = 1000;

  private static final DateTimeFormatter MOMENT = DateTimeFormatter.ofPattern("yyMMddHHmm", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final int ENDING = 5;

  /** A run tries this many endings for its name. */
  private static final int ENDINGS_MAX = 4;

  private static final Duration PROMPT = Duration.ofSeconds(1);
  private static final Duration STARTING = Duration.ofSeconds(5);
  private static final Duration WATCHING = Duration.ofSeconds(30);
  private static final Duration LONGEST = Duration.ofMinutes(10);

  /** What a pass over one schedule works on. */
  private static final class Pass {
    private final ScheduleObservation seen;
    private final String name;
    private final KvorumBackupScheduleSpec spec;
    private final List<KvorumBackup> runs;
    private final List<PlannedEvent> events = new ArrayList<>();
    private String served;
    private long missed;
    private long count;
    private String created = "";
    private Duration requeue = LONGEST;

    private Pass(ScheduleObservation seen) {
      this.seen = seen;
      this.name = seen.schedule().getMetadata().getName();
      this.spec = seen.schedule().getSpec();
      this.runs = Chains.inLogOrder(seen.backups().stream()
          .filter(backup -> backup.getSpec().clusterRef().equals(spec.clusterRef()) && Retention.schedule(backup).equals(name)).sorted(Chains.BY_AGE).toList());
      KvorumBackupScheduleStatus status = seen.schedule().known();
      // A clock that was ahead must not suspend the schedule, and one that is behind must not repeat a run. The API server's times suit both.
      this.served = !Provenance.isFuture(status.lastScheduleTime(), seen.at()) ? status.lastScheduleTime()
          : runs.stream().map(Provenance::created).max(Instant::compareTo).map(Api::time).orElse("");
      this.missed = status.missedRuns();
      this.count = status.runs();
    }

    private KvorumBackupScheduleStatus status(Optional<Instant> next, String message, Readiness readiness) {
      Long generation = seen.schedule().getMetadata().getGeneration();
      return new KvorumBackupScheduleStatus(
          generation, served, next.map(Api::time).orElse(""), newest(false), newest(true),
          created.isEmpty() ? active() : created, missed, count, message, readiness.addTo(seen.schedule().known().conditions(), generation, seen.at()));
    }

    /** A failed run counts until any later backup of the cluster has reached the same destination. */
    private Readiness readiness(String message) {
      if (spec.suspend() || hibernated()) {
        return new Readiness(State.READY, "Suspended", message);
      }
      if (seen.cluster().isEmpty()) {
        return new Readiness(State.PROGRESSING, "ClusterNotFound", message);
      }
      Destination destination = new ScheduledRuns(seen.schedule(), seen.cluster()).destination();
      if (destination == null) {
        return new Readiness(State.PROGRESSING, "NoDestination", "set template.destination, or spec.backup.destination of the cluster");
      }
      Optional<KvorumBackup> last = seen.backups().stream()
          .filter(backup -> backup.getSpec().clusterRef().equals(spec.clusterRef()) && backup.known().phase().isFinal() && Provenance.counts(backup, seen.at()))
          .filter(backup -> Retention.schedule(backup).equals(name) || (backup.known().usable() && destination.equals(backup.known().destination())))
          .max(Chains.BY_AGE);
      if (last.isPresent() && last.get().known().phase() == Phase.FAILED) {
        return new Readiness(State.FAILED, "BackupFailed", "KvorumBackup " + last.get().getMetadata().getName() + " has failed: " + last.get().known().message()
            + "; correct the cause, and take a backup or wait for the next one");
      }
      return last.isEmpty() && Boolean.TRUE.equals(spec.immediate())
          ? new Readiness(State.PROGRESSING, "WaitingForFirstBackup", "the first backup starts when the cluster is ready") : new Readiness(State.READY, "Scheduled", "");
    }

    /**
     * Returns the name of a run. If somebody else has taken the usual one, the name gets an ending that they could not predict. An operator whose clock
     * was ahead may have taken that one too.
     */
    private String nameOf(Instant moment) {
      String usual = name + "-" + MOMENT.format(moment);
      String free = usual;
      for (int i = 0; i < ENDINGS_MAX; i++) {
        String wanted = free;
        Optional<KvorumBackup> other = seen.backups().stream().filter(backup -> backup.getMetadata().getName().equals(wanted) && !isRunOf(moment, backup)).findFirst();
        if (other.isEmpty()) {
          break;
        }
        free = usual + "-" + Digest.sha256(other.get().getMetadata().getUid()).substring(0, ENDING);
      }
      return free;
    }

    private boolean isRunOf(Instant moment, KvorumBackup backup) {
      boolean copy = Provenance.isAdopted(backup.known()) || (backup.known().phase() == Phase.PENDING && StoredStatus.isPresentOn(backup));
      return !copy && backup.getSpec().clusterRef().equals(spec.clusterRef()) && Retention.schedule(backup).equals(name) && followsTemplate(backup)
          && !Instant.parse(backup.getMetadata().getCreationTimestamp()).plus(Provenance.CLOCK_SKEW).isBefore(moment);
    }

    private boolean followsTemplate(KvorumBackup backup) {
      return backup.getSpec().type() == spec.template().type() && Objects.equals(backup.getSpec().destination(), spec.template().destination())
          && backup.getSpec().encryptionKeySecretRef().equals(spec.template().encryptionKeySecretRef());
    }

    private boolean hibernated() {
      return seen.cluster().filter(Sources::isHibernated).isPresent();
    }

    private boolean made(String run) {
      return seen.backups().stream().anyMatch(backup -> backup.getMetadata().getName().equals(run));
    }

    /** Counts the moments between the last that was served and the one that is due; one may have a run that a crash kept from being written down. */
    private long skip(Cron cron, Instant since, Instant due) {
      long before = missed;
      Optional<Instant> moment = cron.next(since);
      for (long i = 0; i < MOST_MISSED && moment.isPresent() && moment.get().isBefore(due); i++) {
        if (made(nameOf(moment.get()))) {
          count++;
        } else {
          missed++;
        }
        moment = cron.next(moment.get());
      }
      return missed - before;
    }

    private String active() {
      return runs.stream().filter(run -> !run.known().phase().isFinal() && run.getMetadata().getDeletionTimestamp() == null)
          .map(run -> run.getMetadata().getName()).findFirst().orElse("");
    }

    private String newest(boolean verified) {
      return runs.reversed().stream().filter(run -> Provenance.counts(run, seen.at())).filter(run -> verified ? run.known().phase() == Phase.VERIFIED : run.known().usable())
          .map(run -> run.getMetadata().getName()).findFirst().orElse("");
    }
  }

  public SchedulePlan plan(ScheduleObservation seen) {
    Pass pass = new Pass(seen);
    Cron cron;
    try {
      cron = Cron.parse(pass.spec.schedule(), pass.spec.timeZone());
    } catch (IllegalArgumentException wrong) {
      KvorumBackupScheduleStatus known = seen.schedule().known();
      boolean told = !known.message().isEmpty() && Objects.equals(known.observedGeneration(), seen.schedule().getMetadata().getGeneration());
      List<PlannedEvent> events = told ? List.of() : List.of(new PlannedEvent(EventReason.SPEC_REJECTED, "", "no backups are taken: " + wrong.getMessage()));
      return new SchedulePlan(
          pass.status(Optional.empty(), wrong.getMessage(), new Readiness(State.FAILED, "InvalidSchedule", wrong.getMessage())), Optional.empty(), events, LONGEST);
    }
    String message = pass.spec.suspend() ? "suspended" : seen.cluster().isEmpty() ? "there is no KvorumCluster " + pass.spec.clusterRef()
        : pass.hibernated() ? "no backups are taken while the cluster is hibernated" : "";
    if (seen.cluster().isEmpty()) {
      pass.requeue = WATCHING;
    }
    Optional<BackupAction> action = run(pass, cron);
    Optional<Instant> next = cron.next(seen.at());
    next.map(moment -> Duration.between(seen.at(), moment)).filter(left -> left.compareTo(pass.requeue) < 0).ifPresent(left -> pass.requeue = left);
    if (action.isEmpty() && pass.created.isEmpty()) {
      action = new Retention(seen.at(), pass.spec.clusterRef(), seen.cluster(), seen.backups(), seen.schedules()).deletable().stream().findFirst()
          .map(backup -> new BackupAction.DeleteBackup(backup.getMetadata().getName(), backup.getMetadata().getUid()));
      action.ifPresent(delete -> pass.requeue = PROMPT);
    }
    Duration requeue = pass.requeue.compareTo(PROMPT) < 0 ? PROMPT : pass.requeue;
    return new SchedulePlan(pass.status(pass.spec.suspend() ? Optional.empty() : next, message, pass.readiness(message)), action, pass.events, requeue);
  }

  /** The run that is due. */
  private static Optional<BackupAction> run(Pass pass, Cron cron) {
    Instant at = pass.seen.at();
    Instant since = Api.time(pass.served).orElseGet(() -> Instant.parse(pass.seen.schedule().getMetadata().getCreationTimestamp()));
    Optional<Instant> due = cron.last(at).filter(moment -> moment.isAfter(since));
    boolean immediate = due.isEmpty() && pass.served.isEmpty() && Boolean.TRUE.equals(pass.spec.immediate()) && !pass.spec.suspend();
    if (immediate) {
      pass.requeue = STARTING;
      boolean ready = pass.seen.cluster().flatMap(cluster -> cluster.known().condition(Readiness.READY)).filter(one -> one.status() == Condition.Status.TRUE).isPresent();
      due = Optional.of(since.truncatedTo(ChronoUnit.MINUTES)).filter(_ -> ready);
    }
    if (due.isEmpty()) {
      return Optional.empty();
    }
    if (pass.spec.suspend()) {
      pass.served = Api.time(due.get());
      return Optional.empty();
    }
    if (pass.hibernated()) {
      pass.requeue = WATCHING;
      return Optional.empty();
    }
    String name = pass.nameOf(due.get());
    boolean made = pass.made(name);
    boolean late = !immediate && pass.spec.startingDeadlineSeconds() != null
        && Duration.between(due.get(), at).compareTo(Duration.ofSeconds(pass.spec.startingDeadlineSeconds())) > 0;
    if (!made && late) {
      pass.skip(cron, since, due.get());
      pass.missed++;
      pass.served = Api.time(due.get());
      pass.events.add(new PlannedEvent(EventReason.BACKUP_RUN_MISSED, "", "the backup scheduled for " + pass.served + " was skipped, because it could not start within startingDeadlineSeconds"));
      return Optional.empty();
    }
    boolean busy = Turns.isBusy(pass.seen.backups().stream().filter(backup -> backup.getSpec().clusterRef().equals(pass.spec.clusterRef())).toList(), at)
        || Turns.hasTooManyUnfinished(pass.runs.stream().filter(pass::followsTemplate).toList(), new ScheduledRuns(pass.seen.schedule(), pass.seen.cluster()).destination());
    if (!made && (busy || pass.seen.cluster().isEmpty())) {
      pass.requeue = WATCHING;
      return Optional.empty();
    }
    long missed = pass.skip(cron, since, due.get());
    if (missed > 0) {
      pass.events.add(new PlannedEvent(EventReason.BACKUP_RUN_MISSED, "", missed + " scheduled backups were missed; " + name + " replaces them"));
    }
    // Counted before, so that whether this one is verified is known.
    Optional<BackupAction> action = made ? Optional.empty() : Optional.of(create(pass, name));
    pass.served = Api.time(due.get());
    pass.count++;
    pass.created = name;
    pass.requeue = PROMPT;
    return action;
  }

  private static BackupAction create(Pass pass, String name) {
    KvorumBackupScheduleSpec.Template template = pass.spec.template();
    boolean verify = pass.spec.verify() != null && pass.count % pass.spec.verify().every() == 0;
    KvorumBackupSpec spec = new KvorumBackupSpec(
        pass.spec.clusterRef(), template.type(), template.destination(), template.encryptionKeySecretRef(), verify, template.deletionPolicy());
    return new BackupAction.CreateBackup(name, spec, Map.of(ClusterKeys.CLUSTER.name(), pass.spec.clusterRef(), BackupKeys.SCHEDULE.name(), pass.name));
  }
}
