package io.kvorum.operator.backups.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.operator.backups.schedule.SchedulePlan;
import io.kvorum.operator.backups.schedule.SchedulePlanner;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.shared.kubernetes.Dependents;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** One pass over a schedule for each event of it, of the spec or the backups of its cluster, or of time: observe, plan, act, write the status. */
// Its timer is long, so a changed status must wake it too.
@ControllerConfiguration(name = "kvorumbackupschedule", generationAwareEventProcessing = false)
public final class ScheduleReconciler implements Reconciler<KvorumBackupSchedule> {
  private final BackupInformers informers;
  private final BackupRuntime runtime;
  private final Dependents dependents;
  private final SchedulePlanner planner = new SchedulePlanner();

  public ScheduleReconciler(BackupInformers informers, BackupRuntime runtime, Dependents dependents) {
    this.informers = informers;
    this.runtime = runtime;
    this.dependents = dependents;
  }

  @Override
  public List<EventSource<?, KvorumBackupSchedule>> prepareEventSources(EventSourceContext<KvorumBackupSchedule> context) {
    return List.of(informers.ofSchedules(context), dependents.schedules);
  }

  @Override
  public UpdateControl<KvorumBackupSchedule> reconcile(KvorumBackupSchedule schedule, Context<KvorumBackupSchedule> context) {
    return UpdateControl.<KvorumBackupSchedule>noUpdate().rescheduleAfter(pass(schedule));
  }

  private Duration pass(KvorumBackupSchedule schedule) {
    try {
      Optional<String> unsupported = Unsupported.in(schedule);
      if (unsupported.isPresent()) {
        runtime.write(schedule, runtime.unsupported(schedule, unsupported.get()));
        runtime.publishOnce(new PlannedEvent(EventReason.UNKNOWN_FIELDS, "", unsupported.get()), schedule);
        return Duration.ofMinutes(5);
      }
      SchedulePlan plan = planner.plan(runtime.observe(schedule));
      // A run has the name of its moment: made again after a crash it is the same one.
      plan.action().ifPresent(action -> runtime.execute(action, schedule));
      runtime.write(schedule, plan.status());
      runtime.publish(plan.events(), schedule);
      return plan.requeueAfter();
    } catch (RefusedException e) {
      runtime.publishOnce(e.refusal().event(), schedule);
      return BackupReconciler.AFTER_REFUSAL;
    } catch (KubernetesClientException e) {
      if (!Writes.lost(e)) {
        throw e;
      }
      return Writes.AFTER_CONFLICT;
    }
  }
}
