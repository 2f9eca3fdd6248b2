package io.kvorum.operator.model;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.DeltaIndex;
import io.kvorum.operator.backups.catalog.DeltaReduction;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.backups.run.BackupObservation;
import io.kvorum.operator.backups.run.BackupPlan;
import io.kvorum.operator.backups.run.BackupPlanner;
import io.kvorum.operator.backups.run.JobState;
import io.kvorum.operator.backups.schedule.ScheduleObservation;
import io.kvorum.operator.backups.schedule.SchedulePlan;
import io.kvorum.operator.backups.schedule.SchedulePlanner;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleSpec;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Runs the real planners of backups and of one schedule as their reconcilers do: only after an
 * event or a timer, and with a crash between any two writes. Jobs end at once.
 */
final class ModelBackupOperator {
  final KvorumBackupSchedule schedule = new KvorumBackupSchedule();
  final ModelRepository repository = new ModelRepository();

  /** The revision at which each backup was taken, by its name. */
  final NavigableMap<String, Long> ledger = new TreeMap<>();

  /** How far the operator's clock is ahead of the API server's and the members'. */
  Duration skew = Duration.ZERO;

  int passes;
  int deletionJobs;
  private Instant scheduleDue = Instant.EPOCH;
  private final ModelWorld world;
  private final Map<String, Map<String, JobState>> jobs = new HashMap<>();
  private final Map<String, Instant> due = new TreeMap<>();

  ModelBackupOperator(ModelWorld world, Map<String, Object> spec) {
    this.world = world;
    schedule.setMetadata(metadata("nightly"));
    schedule.setSpec(Specs.of(spec, KvorumBackupScheduleSpec.class));
  }

  Instant trueTime() {
    return world.now.minus(skew);
  }

  private ObjectMeta metadata(String name) {
    return new ObjectMetaBuilder()
        .withName(name)
        .withUid("%08x".formatted(world.random.nextInt()))
        .withCreationTimestamp(trueTime().toString())
        .build();
  }

  List<KvorumBackup> all() {
    return List.copyOf(world.backups.values());
  }

  void create(BackupAction.CreateBackup wanted) {
    KvorumBackup backup = new KvorumBackup();
    backup.setMetadata(metadata(wanted.name()));
    backup.getMetadata().setLabels(wanted.labels());
    backup.setSpec(wanted.spec());
    if (world.backups.putIfAbsent(wanted.name(), backup) == null) {
      ledger.remove(wanted.name());
      wake(backup);
    }
  }

  private void wake(KvorumBackup backup) {
    due.put(backup.getMetadata().getName(), trueTime());
  }

  /** Forgets all timers, and queues what a new operator queues. */
  void restart() {
    due.clear();
    all().stream()
        .filter(one -> !BackupPlanner.isSettled(one, world.now) || !jobsOf(one).isEmpty())
        .forEach(this::wake);
    DeltaReduction.newestFinished(all()).ifPresent(this::wake);
  }

  private Map<String, JobState> jobsOf(KvorumBackup backup) {
    return jobs.computeIfAbsent(backup.getMetadata().getName(), _ -> new TreeMap<>());
  }

  /** Lets 20 seconds pass. */
  void work() {
    for (int round = 0; round < 10; round++) {
      world.now = world.now.plusSeconds(2);
      try {
        for (String name : List.copyOf(due.keySet())) {
          if (!due.getOrDefault(name, Instant.MAX).isAfter(trueTime())) {
            pass(world.backups.get(name));
          }
        }
        // Of the many events that wake the schedule, a few are enough.
        if (round == 4 && !trueTime().isBefore(scheduleDue)) {
          passSchedule();
        }
      } catch (History.Crash crash) {
        restart();
      }
    }
  }

  private void mayCrash() {
    if (world.random.nextInt(300) == 0) {
      throw new History.Crash("a write for a backup");
    }
  }

  private void passSchedule() {
    SchedulePlan plan =
        new SchedulePlanner()
            .plan(
                new ScheduleObservation(
                    world.now, schedule, Optional.of(world.cluster), all(), List.of(schedule)));
    if (plan.action().orElse(null) instanceof BackupAction.CreateBackup wanted) {
      create(wanted);
    } else if (plan.action().orElse(null) instanceof BackupAction.DeleteBackup old) {
      world.backups.get(old.name()).getMetadata().setDeletionTimestamp(trueTime().toString());
      wake(world.backups.get(old.name()));
    }
    mayCrash();
    schedule.setStatus(plan.status());
    scheduleDue = trueTime().plusSeconds(plan.requeueAfter().toMinutes() < 10 ? 0 : 3600);
  }

  private void pass(KvorumBackup backup) {
    passes++;
    String name = backup.getMetadata().getName();
    var seen =
        new BackupObservation(
            world.now,
            backup,
            Optional.of(world.cluster),
            all(),
            List.copyOf(jobsOf(backup).values()),
            false,
            List.of(),
            false,
            List.of());
    BackupPlan plan = new BackupPlanner().plan(seen);
    boolean idle = plan.action().isEmpty() && BackupPlanner.isSettled(backup, world.now);
    due.compute(name, (_, _) -> idle ? null : trueTime().plus(plan.requeueAfter()));
    write(backup, plan.status());
    StoredStatus.update(backup, plan.status())
        .ifPresent(text ->
            annotate(backup, Map.of(BackupKeys.STORED_STATUS.name(), StoredStatus.digest(text))));
    plan.action().ifPresent(action -> execute(action, seen));
  }

  private void write(KvorumBackup backup, KvorumBackupStatus status) {
    if (!status.equals(backup.getStatus())) {
      backup.setStatus(status);
      wake(backup);
      mayCrash();
    }
  }

  private void annotate(KvorumBackup backup, Map<String, String> annotations) {
    backup.getMetadata().getAnnotations().putAll(annotations);
    wake(backup);
    mayCrash();
  }

  private void remove(KvorumBackup backup) {
    List.of(world.backups, jobs, due).forEach(map -> map.remove(backup.getMetadata().getName()));
    mayCrash();
  }

  private void execute(BackupAction action, BackupObservation seen) {
    wake(seen.backup());
    switch (action) {
      case BackupAction.CreateJob job -> jobsOf(seen.backup()).put(job.name(), run(job, seen));
      case BackupAction.DeleteJob job -> jobsOf(seen.backup()).remove(job.name());
      case BackupAction.Release _ -> remove(seen.backup());
      case BackupAction.WriteStatuses all ->
          all.updates().forEach(one -> write(one.backup(), one.status()));
      case BackupAction.RecordDeltas step -> {
        annotate(step.base(), DeltaIndex.add(step.base(), step.deltas(), Chains.builtOn(all())));
        step.deltas().forEach(this::remove);
      }
      case BackupAction.KeepDependents _,
          BackupAction.CreateBackup _,
          BackupAction.DeleteBackup _ ->
          throw new AssertionError(action);
    }
  }

  private JobState run(BackupAction.CreateJob job, BackupObservation seen) {
    String output = repository.run(job, seen, trueTime().getEpochSecond());
    JobResult result = JobResult.parse(output).orElseThrow();
    if (result.ok() && job.kind() == Kind.BACKUP) {
      ledger.put(seen.backup().getMetadata().getName(), result.toRevision());
    }
    deletionJobs += result.ok() && job.kind() == Kind.DELETE ? 1 : 0;
    JobState.Phase phase = result.ok() ? JobState.Phase.SUCCEEDED : JobState.Phase.FAILED;
    return new JobState(job.name(), job.kind(), phase, Optional.of(result), "", false, output);
  }
}
