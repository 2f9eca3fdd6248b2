package io.kvorum.operator.backups.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Cleaner;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.DeleteControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.run.BackupObservation;
import io.kvorum.operator.backups.run.BackupPlan;
import io.kvorum.operator.backups.run.BackupPlanner;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/** One pass over a backup for each event of it, of its Jobs, or of time: observe, plan, write the status, act. A backup is never in two passes. */
// A verification is asked for by an annotation, which makes no new generation.
@ControllerConfiguration(name = "kvorumbackup", finalizerName = Api.FINALIZER, generationAwareEventProcessing = false)
public final class BackupReconciler implements Reconciler<KvorumBackup>, Cleaner<KvorumBackup> {
  static final Duration AFTER_REFUSAL = Duration.ofSeconds(15);
  private static final Logger LOG = Logger.getLogger(BackupReconciler.class.getName());

  private final BackupInformers informers;
  private final BackupRuntime runtime;
  private final BackupPlanner planner = new BackupPlanner();

  public BackupReconciler(BackupInformers informers, BackupRuntime runtime) {
    this.informers = informers;
    this.runtime = runtime;
  }

  /** What a pass came to. A settled backup has no next pass, which is zero. */
  private record Outcome(boolean released, Duration next) {}

  @Override
  public List<EventSource<?, KvorumBackup>> prepareEventSources(EventSourceContext<KvorumBackup> context) {
    return informers.ofBackups(context);
  }

  @Override
  public UpdateControl<KvorumBackup> reconcile(KvorumBackup backup, Context<KvorumBackup> context) {
    Duration next = pass(backup).next();
    return next.isZero() ? UpdateControl.noUpdate() : UpdateControl.<KvorumBackup>noUpdate().rescheduleAfter(next);
  }

  @Override
  public DeleteControl cleanup(KvorumBackup backup, Context<KvorumBackup> context) {
    Outcome outcome = pass(backup);
    return outcome.released() ? DeleteControl.defaultDelete() : DeleteControl.noFinalizerRemoval().rescheduleAfter(outcome.next().toMillis());
  }

  private Outcome pass(KvorumBackup backup) {
    try {
      BackupObservation seen = runtime.observe(backup);
      Optional<String> unsupported = Unsupported.in(backup).or(() -> seen.cluster().flatMap(cluster -> Unsupported.in(cluster, "spec.backup.*")));
      if (unsupported.isPresent()) {
        runtime.publishOnce(new PlannedEvent(EventReason.UNKNOWN_FIELDS, "", unsupported.get()), backup);
        return new Outcome(false, Duration.ofMinutes(5));
      }
      BackupPlan plan = planner.plan(seen);
      // A source is named before a Job reads from it, so that the cluster's own pass leaves that member alone.
      runtime.write(backup, plan.status());
      runtime.publish(plan.events(), backup);
      runtime.remember(backup, plan.status());
      BackupAction action = plan.action().orElse(null);
      if (action instanceof BackupAction.CreateJob && !runtime.canRun(seen)) {
        runtime.publish(List.of(new PlannedEvent(EventReason.BACKUP_ARTEFACT_KEPT, "", "the stored data of this backup is kept, because the operator no longer knows which version took it; delete it in the destination yourself")), backup);
        return new Outcome(true, plan.requeueAfter());
      }
      Optional<String> tooOld = seen.cluster().flatMap(Unsupported::image);
      if (action instanceof BackupAction.CreateJob && tooOld.isPresent()) {
        runtime.publishOnce(new PlannedEvent(EventReason.SPEC_REJECTED, "", "no Job is created: " + tooOld.get()), backup);
        return new Outcome(false, AFTER_REFUSAL);
      }
      plan.action().ifPresent(one -> runtime.execute(one, seen));
      return new Outcome(action instanceof BackupAction.Release, action == null && runtime.isSettled(backup) ? Duration.ZERO : plan.requeueAfter());
    } catch (RefusedException e) {
      runtime.publishOnce(e.refusal().event(), backup);
      return new Outcome(false, AFTER_REFUSAL);
    } catch (KubernetesClientException e) {
      if (!Writes.lost(e)) {
        throw e;
      }
      LOG.log(Level.FINE, "{0}: changed or deleted by someone else in the meantime, trying again: {1}", new Object[] {backup.getMetadata().getName(), e.getMessage()});
      return new Outcome(false, Writes.AFTER_CONFLICT);
    }
  }
}
