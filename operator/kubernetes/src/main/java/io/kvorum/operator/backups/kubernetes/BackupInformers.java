package io.kvorum.operator.backups.kubernetes;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.javaoperatorsdk.operator.api.config.ControllerConfigurationOverrider;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.ResourceAction;
import io.javaoperatorsdk.operator.processing.event.source.controller.ResourceEvent;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.operator.backups.catalog.DeltaReduction;
import io.kvorum.operator.backups.run.BackupPlanner;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.shared.objects.Names;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** What wakes the reconcilers of backups and schedules, and the caches behind it. Jobs are watched by their label, so that nobody else's are kept. */
public final class BackupInformers implements BackupCaches, Informers.Backups {
  private static final int SYNC_MINUTES = 10;

  private final SimpleInboundEventSource<KvorumCluster> clusterEvents = new SimpleInboundEventSource<>("backups");

  private final SimpleInboundEventSource<KvorumBackupSchedule> scheduleEvents = new SimpleInboundEventSource<>("backups");
  private final CompletableFuture<Void> synced = new CompletableFuture<>();

  private final BackupEvents backupEvents = new BackupEvents();

  private volatile IndexerResourceCache<KvorumCluster> clusters;
  private volatile IndexerResourceCache<KvorumBackup> backups;
  private volatile IndexerResourceCache<KvorumBackupSchedule> schedules;
  private volatile InformerEventSource<Job, KvorumBackup> jobs;

  /** The SDK starts it when the backups have been listed. */
  private final class BackupEvents extends SimpleInboundEventSource<KvorumBackup> {
    @Override
    public void start() {
      super.start();
      synced.complete(null);
      backups.list().collect(Collectors.groupingBy(BackupInformers::clusterOf)).values().forEach(own -> DeltaReduction.newestFinished(own).ifPresent(this::wake));
    }

    /** The SDK drops all other types of events for an object that has had no pass. */
    void wake(KvorumBackup backup) {
      if (!backup.isMarkedForDeletion() && !isBeingReduced(backup)) {
        getEventHandler().handleEvent(new ResourceEvent(ResourceAction.UPDATED, ResourceID.fromResource(backup), backup));
      }
    }
  }

  /** Makes the informer of the backups' reconciler serve all others, and gives settled backups neither a first pass nor a timer. */
  public void configure(ControllerConfigurationOverrider<KvorumBackup> controller, Predicate<KvorumBackup> settled) {
    controller.withReconciliationMaxInterval(null).withGenericFilter(this::wakeOthers)
        .withOnAddFilter(backup -> !backup.hasFinalizer(Api.FINALIZER) || !settled.test(backup)).withOnUpdateFilter((backup, _) -> !isBeingReduced(backup));
  }

  /** A pass would give such a delta its finalizer again. */
  private static boolean isBeingReduced(KvorumBackup backup) {
    return backup.getFinalizers().isEmpty() && DeltaReduction.isPlain(backup);
  }

  private boolean wakeOthers(KvorumBackup backup) {
    if (synced.isDone() && !isBeingReduced(backup)) {
      clusterEvents.propagateEvent(clusterOf(backup));
      if (scheduleEvents.isRunning()) {
        schedulesOf(backup).forEach(scheduleEvents::propagateEvent);
      }
    }
    return true;
  }

  private static ResourceID clusterOf(KvorumBackup backup) {
    return new ResourceID(backup.getSpec().clusterRef(), backup.getMetadata().getNamespace());
  }

  @Override
  public EventSource<?, KvorumCluster> clusterEvents(IndexerResourceCache<KvorumCluster> cache) {
    clusters = cache;
    return clusterEvents;
  }

  @Override
  public void follow(KvorumCluster cluster) {
    List<KvorumBackup> own = backups(cluster.getMetadata().getNamespace()).stream().filter(one -> clusterOf(one).isSameResource(cluster)).toList();
    BackupPlanner.outdated(own).forEach(backupEvents::wake);
  }

  @Override
  public Optional<KvorumCluster> cluster(String namespace, String name) {
    return clusterEvents.isRunning() ? clusters.get(new ResourceID(name, namespace)) : Optional.empty();
  }

  List<EventSource<?, KvorumBackup>> ofBackups(EventSourceContext<KvorumBackup> context) {
    backups = context.getPrimaryCache();
    backups.addIndexer(Informers.BY_NAMESPACE, backup -> List.of(backup.getMetadata().getNamespace()));
    jobs =
        new InformerEventSource<>(
            Informers.paged(Job.class, KvorumBackup.class)
                .withLabelSelector(BackupKeys.BACKUP_JOB.name())
                .withOnAddFilter(job -> {
                  backupOf(job).forEach(id -> backups.get(id).ifPresent(backupEvents::wake));
                  return true;
                })
                .withSecondaryToPrimaryMapper(BackupInformers::backupOf)
                .build(),
            context);
    return List.of(jobs, backupEvents);
  }

  /** By its label, because a restored Job has no owner. */
  private static Set<ResourceID> backupOf(Job job) {
    String backup = job.getMetadata().getLabels().get(BackupKeys.BACKUP.name());
    return backup == null ? Set.of() : Set.of(new ResourceID(backup, job.getMetadata().getNamespace()));
  }

  /** A schedule is woken by the backups of its cluster: its own runs, and those that keep it from beginning one. */
  EventSource<?, KvorumBackupSchedule> ofSchedules(EventSourceContext<KvorumBackupSchedule> context) {
    schedules = context.getPrimaryCache();
    return scheduleEvents;
  }

  private Set<ResourceID> schedulesOf(KvorumBackup backup) {
    return schedules
        .list(backup.getMetadata().getNamespace(), schedule -> schedule.getSpec().clusterRef().equals(backup.getSpec().clusterRef()))
        .map(ResourceID::fromResource)
        .collect(Collectors.toSet());
  }

  @Override
  public List<KvorumBackup> backups(String namespace) {
    // Without leader election, the SDK starts each reconciler as soon as its own caches are filled.
    synced.copy().orTimeout(SYNC_MINUTES, TimeUnit.MINUTES).join();
    return backups.byIndex(Informers.BY_NAMESPACE, namespace);
  }

  @Override
  public List<KvorumBackupSchedule> schedules(String namespace) {
    return schedules.list(namespace, schedule -> true).toList();
  }

  @Override
  public List<Job> jobs(KvorumBackup backup) {
    return jobs.list(
            backup.getMetadata().getNamespace(),
            job -> Names.label(backup.getMetadata().getName()).equals(job.getMetadata().getLabels().get(BackupKeys.BACKUP.name())))
        .toList();
  }
}
