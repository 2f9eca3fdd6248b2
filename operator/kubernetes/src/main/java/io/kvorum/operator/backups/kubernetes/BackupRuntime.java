package io.kvorum.operator.backups.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.NamespacedKubernetesClient;
import io.fabric8.kubernetes.client.RequestConfig;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.PendingRestores;
import io.kvorum.operator.backups.catalog.RecordedDeltas;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.kubernetes.catalog.BackupObjects;
import io.kvorum.operator.backups.run.BackupObservation;
import io.kvorum.operator.backups.run.BackupPlanner;
import io.kvorum.operator.backups.run.JobScope;
import io.kvorum.operator.backups.run.JobState;
import io.kvorum.operator.backups.schedule.ScheduleObservation;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleStatus;
import io.kvorum.operator.crd.KvorumBackupScheduleStatusBuilder;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.runtime.Owners;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Readiness;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What backups and schedules are made of on Kubernetes: their own objects, Jobs, and the pods that leave results. Safe for several threads. */
public final class BackupRuntime {
  /** Label by which the Job controller marks pods. */
  private static final String JOB_NAME = "batch.kubernetes.io/job-name";

  /** The Job controller makes a pod within this, if it can. */
  private static final Duration POD_AWAITED = Duration.ofSeconds(5);

  private static final String LOG_BOUNDS = "&tailLines=10&limitBytes=16384";
  private static final RequestConfig QUICK = new RequestConfigBuilder().withRequestTimeout(2_000).withRequestRetryBackoffLimit(0).build();

  /** 8 MiB hold the list of about 10,000 backups. */
  private static final String LIST_BOUNDS = "&limitBytes=8388608";

  private static final RequestConfig PATIENT = new RequestConfigBuilder().withRequestTimeout(15_000).withRequestRetryBackoffLimit(1).build();

  private final KubernetesClient client;
  private final BackupCaches caches;
  private final Defaults defaults;
  private final Clock clock;
  private final Writes writes;
  private final EventPublisher events;
  private final OrphanMarkers markers;

  public BackupRuntime(Installation installation, BackupCaches caches) {
    this.client = installation.client();
    this.caches = caches;
    this.defaults = installation.defaults();
    this.clock = installation.clock();
    this.writes = new Writes(client, new RefusalTracker(clock));
    this.markers = new OrphanMarkers(client, writes);
    this.events = new EventPublisher(client, clock, installation.instance());
  }

  /** All that the plan of a backup follows from. */
  public BackupObservation observe(KvorumBackup backup) {
    String namespace = backup.getMetadata().getNamespace();
    boolean deleting = backup.getMetadata().getDeletionTimestamp() != null;
    List<Job> found = jobs(backup, deleting);
    List<JobState> jobs = found.stream().filter(job -> Owners.isOwner(backup, job) && JobStates.isAttempt(backup.getMetadata().getName(), job)).map(this::state).toList();
    Optional<KvorumCluster> cluster = isSettled(backup) ? cachedCluster(namespace, backup.getSpec().clusterRef()) : cluster(namespace, backup.getSpec().clusterRef());
    List<String> stray =
        found.stream().filter(job -> isStray(backup, job) || waitsWithOldSpec(job, jobs, cluster)).map(job -> job.getMetadata().getName()).toList();
    return new BackupObservation(
        clock.instant(), backup, cluster, caches.backups(namespace), jobs, deleting && BackupObjects.namespaceEnds(client, namespace),
        stray, deleting && markers.isOrphaned(backup), deleting ? restores(backup) : List.of());
  }

  /** See {@link BackupPlanner#isSettled}. */
  public boolean isSettled(KvorumBackup backup) {
    return BackupPlanner.isSettled(backup, clock.instant());
  }

  /** Reads from the API server, because a cache could miss a restore that was requested just before the deletion. */
  private List<String> restores(KvorumBackup backup) {
    String namespace = backup.getMetadata().getNamespace();
    return PendingRestores.of(
        name -> name.equals(backup.getMetadata().getName()) || RecordedDeltas.of(backup).mayContain(name),
        client.resources(KvorumCluster.class).inNamespace(namespace).list().getItems(),
        client.resources(KvorumOperation.class).inNamespace(namespace).list().getItems());
  }

  /** A Job's pod template is immutable, so a correction of the cluster's spec reaches only a new Job. */
  private boolean waitsWithOldSpec(Job job, List<JobState> states, Optional<KvorumCluster> cluster) {
    String revision = job.getMetadata().getAnnotations().get(BackupKeys.CLUSTER_GENERATION.name());
    return revision != null && cluster.filter(now -> !specRevision(now).equals(revision)).isPresent()
        && states.stream().anyMatch(state -> state.name().equals(job.getMetadata().getName()) && state.phase() == JobState.Phase.WAITING);
  }

  private String specRevision(KvorumCluster cluster) {
    return cluster.getMetadata().getUid() + "/" + cluster.getMetadata().getGeneration() + "/"
        + Revision.of(cluster, RevisionRecord.forClients(cluster, defaults).defaults()).id();
  }

  /** The operator made it for an earlier backup of this name. */
  private static boolean isStray(KvorumBackup backup, Job job) {
    Map<String, String> labels = job.getMetadata().getLabels();
    return job.getMetadata().getOwnerReferences().isEmpty() && labels.containsKey(BackupKeys.BACKUP_JOB.name())
        && labels.entrySet().containsAll(BackupJob.selector(backup.getMetadata().getName()).entrySet());
  }

  /** All that the plan of a schedule follows from. */
  public ScheduleObservation observe(KvorumBackupSchedule schedule) {
    String namespace = schedule.getMetadata().getNamespace();
    return new ScheduleObservation(
        clock.instant(), schedule, cachedCluster(namespace, schedule.getSpec().clusterRef()), caches.backups(namespace), caches.schedules(namespace));
  }

  /** While something is under way a Job that was made a moment ago must be seen; of all the others it is enough to see them some time. */
  private List<Job> jobs(KvorumBackup backup, boolean deleting) {
    if (!deleting && backup.known().phase().isFinal() && backup.known().job().isEmpty()) {
      return caches.jobs(backup);
    }
    return client.batch().v1().jobs().inNamespace(backup.getMetadata().getNamespace()).withLabels(BackupJob.selector(backup.getMetadata().getName())).list()
        .getItems().stream()
        .filter(job -> job.getMetadata().getDeletionTimestamp() == null)
        .toList();
  }

  private JobState state(Job job) {
    List<Pod> pods = pods(job);
    JobState state = JobStates.state(job, pods, pods.isEmpty() && !JobStates.finished(job) ? refusal(job) : "");
    if (state.kind() == BackupJob.Kind.LIST) {
      return state.phase() == JobState.Phase.SUCCEEDED && state.result().isEmpty() && !pods.isEmpty() ? JobStates.withList(state, log(pods.getFirst(), LIST_BOUNDS, PATIENT)) : state;
    }
    return state.phase() == JobState.Phase.RUNNING && state.result().isEmpty() ? state.withProgress(log(pods.getFirst(), LOG_BOUNDS, QUICK)) : state;
  }

  /** Empty when the kubelet does not answer: a backup goes on without showing its progress. */
  private String log(Pod pod, String bounds, RequestConfig config) {
    String path =
        "/api/v1/namespaces/" + pod.getMetadata().getNamespace() + "/pods/" + pod.getMetadata().getName() + "/log?container=" + BackupJob.CONTAINER + bounds;
    try {
      String log = client.adapt(NamespacedKubernetesClient.class).withRequestConfig(config).call(quick -> quick.raw(path));
      return log == null ? "" : log;
    } catch (KubernetesClientException e) {
      return "";
    }
  }

  /** Why the Job controller, which tells nobody but its own Events, gets no pod: the API server says it of the same pod, which it does not make. */
  private String refusal(Job job) {
    if (clock.instant().isBefore(Instant.parse(job.getMetadata().getCreationTimestamp()).plus(POD_AWAITED))) {
      return "";
    }
    Pod pod =
        new PodBuilder()
            .withNewMetadata()
            .withGenerateName(job.getMetadata().getName() + "-")
            .withNamespace(job.getMetadata().getNamespace())
            .withLabels(job.getSpec().getTemplate().getMetadata().getLabels())
            .withAnnotations(job.getSpec().getTemplate().getMetadata().getAnnotations())
            .endMetadata()
            .withSpec(job.getSpec().getTemplate().getSpec())
            .build();
    try {
      client.resource(pod).dryRun().create();
      return "";
    } catch (KubernetesClientException e) {
      return RefusalTracker.message(e);
    }
  }

  /** Not the pods of an earlier Job of the same name, which may still be terminating or have been restored. */
  private List<Pod> pods(Job job) {
    return client.pods().inNamespace(job.getMetadata().getNamespace()).withLabel(JOB_NAME, job.getMetadata().getName()).list().getItems().stream()
        .filter(pod -> Owners.isOwner(job, pod))
        .toList();
  }

  /** Returns the cluster with the last revision that served, from which its Jobs are built. */
  private Optional<KvorumCluster> cluster(String namespace, String name) {
    return Optional.ofNullable(client.resources(KvorumCluster.class).inNamespace(namespace).withName(name).get())
        .map(cluster -> RevisionRecord.forClients(cluster, defaults).cluster());
  }

  private Optional<KvorumCluster> cachedCluster(String namespace, String name) {
    return caches.cluster(namespace, name).map(cluster -> RevisionRecord.forClients(cluster, defaults).cluster()).or(() -> cluster(namespace, name));
  }

  /** Writes the status when it differs from what was read; a concurrent change makes it fail and ends the pass. */
  public void write(KvorumBackup backup, KvorumBackupStatus status) {
    if (Writes.changes(status, backup.getStatus())) {
      client.resource(KvorumResource.withStatus(backup, status)).updateStatus();
    }
  }

  /** Keeps what has to survive a restore of the object or an orphan deletion. A refusal does not hold up the backup. */
  public void remember(KvorumBackup backup, KvorumBackupStatus status) {
    StoredStatus.update(backup, status).ifPresent(text -> {
      RefusedException.tolerate(() -> {
        if (status.artefact() != null) {
          markers.ensure(backup, () -> cluster(backup.getMetadata().getNamespace(), backup.getSpec().clusterRef()));
        }
      });
      // The uid keeps the patch off a new object of the same name.
      RefusedException.tolerate(
          () -> writes.merge(backup, Map.of("metadata", Map.of("uid", backup.getMetadata().getUid(), "annotations", Map.of(BackupKeys.STORED_STATUS.name(), text)))));
    });
  }

  /** Writes the status when it differs from what was read; a concurrent change makes it fail and ends the pass. */
  public void write(KvorumBackupSchedule schedule, KvorumBackupScheduleStatus status) {
    if (Writes.changes(status, schedule.getStatus())) {
      client.resource(KvorumResource.withStatus(schedule, status)).updateStatus();
    }
  }

  /** Returns the status of a schedule that needs a later operator. */
  public KvorumBackupScheduleStatus unsupported(KvorumBackupSchedule schedule, String why) {
    Long generation = schedule.getMetadata().getGeneration();
    return KvorumBackupScheduleStatusBuilder.builder(schedule.known()).observedGeneration(generation).nextScheduleTime("").message(why)
        .conditions(new Readiness(Readiness.State.FAILED, "UnknownFields", why).addTo(schedule.known().conditions(), generation, clock.instant())).build();
  }

  public void publish(List<PlannedEvent> planned, HasMetadata about) {
    planned.forEach(event -> events.publish(event, about));
  }

  /** Tells it once for as long as Events are kept. */
  public void publishOnce(PlannedEvent event, HasMetadata about) {
    events.publishOnce(event, about, RefusalTracker.pattern(event.message()));
  }

  /** A Job can be made: its image is known, from the cluster or from what was taken of one that is gone. */
  public boolean canRun(BackupObservation seen) {
    return seen.cluster().isPresent() || StandIn.version(seen).isPresent();
  }

  /** Carries out what the plan of a backup wants; {@link BackupAction.Release} is the reconciler's. */
  public void execute(BackupAction action, BackupObservation seen) {
    KvorumBackup backup = seen.backup();
    switch (action) {
      case BackupAction.CreateJob create -> {
        if (create.kind() == BackupJob.Kind.BACKUP) {
          RefusedException.tolerate(() -> markers.ensure(backup, seen::cluster));
        }
        Job job = create.shared() ? BackupJob.allowSharedRepository(job(create, seen)) : job(create, seen);
        writes.create(seen.cluster().map(cluster -> job.edit().editMetadata().addToAnnotations(BackupKeys.CLUSTER_GENERATION.name(), specRevision(cluster)).endMetadata().build()).orElse(job));
      }
      case BackupAction.DeleteJob delete -> delete(backup, delete.name());
      case BackupAction.CreateBackup create -> BackupObjects.create(writes, backup.getMetadata().getNamespace(), create);
      case BackupAction.DeleteBackup delete -> BackupObjects.delete(client, backup.getMetadata().getNamespace(), delete);
      case BackupAction.WriteStatuses statuses -> statuses.updates().forEach(this::writeUnlessChanged);
      case BackupAction.RecordDeltas step -> writes.noting(step.base(), () -> BackupObjects.record(client, step, seen.backups()));
      case BackupAction.KeepDependents keep -> writes.annotate(keep.base(), Map.of(BackupKeys.KEEP_DEPENDENTS.name(), backup.getMetadata().getName()));
      // The framework takes the finalizer off.
      case BackupAction.Release release -> RefusedException.tolerate(() -> markers.release(backup));
    }
  }

  private void writeUnlessChanged(BackupAction.WriteStatuses.Update update) {
    try {
      write(update.backup(), update.status());
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT && e.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw e;
      }
    }
  }

  private void delete(KvorumBackup backup, String name) {
    Job job = client.batch().v1().jobs().inNamespace(backup.getMetadata().getNamespace()).withName(name).get();
    if (job != null && (Owners.isOwner(backup, job) || isStray(backup, job))) {
      writes.noting(job, () -> Writes.deleteThis(client, job)); // and its pod, in the background
    }
  }

  private Job job(BackupAction.CreateJob create, BackupObservation seen) {
    KvorumBackup backup = seen.backup();
    KvorumCluster cluster = seen.cluster().or(() -> StandIn.version(seen).map(version -> StandIn.of(backup, version, markers.jobSettings(backup))))
        .orElseThrow(() -> new IllegalStateException("no image is known for " + create.name()));
    BackupJob.Run run =
        new BackupJob.Run(create.name(), backup.getMetadata().getName(), create.id(), create.storage(), create.deadline(), Owners.controlledBy(backup));
    Defaults images = RevisionRecord.forClients(cluster, defaults).defaults();
    Job job = switch (create.kind()) {
      case BACKUP -> BackupJob.backup(cluster, images, run, create.source(), create.type(), create.bytesPerSecond());
      case VERIFY -> BackupJob.verify(cluster, images, run, new Chains(seen.backups()).restoredBytes(backup));
      case DELETE -> BackupJob.delete(cluster, images, run);
      case LIST -> BackupJob.list(cluster, images, run);
    };
    job = BackupJob.withScope(job, JobScope.environment(create.kind(), seen), create.kind() == BackupJob.Kind.DELETE && JobScope.cascades(seen));
    boolean oneNode = Optional.ofNullable(create.storage().destination().pvc())
        .filter(pvc -> pvc.claimName().matches("[a-z0-9][-.a-z0-9]*")) // The name becomes part of a URL.
        .map(pvc -> client.persistentVolumeClaims().inNamespace(backup.getMetadata().getNamespace()).withName(pvc.claimName()).get())
        .filter(claim -> claim.getSpec().getAccessModes().equals(List.of("ReadWriteOnce")))
        .isPresent();
    return oneNode ? BackupJob.besideOtherUsers(job, create.storage()) : job;
  }

  /** Carries out what the plan of a schedule wants. */
  public void execute(BackupAction action, KvorumBackupSchedule schedule) {
    String namespace = schedule.getMetadata().getNamespace();
    switch (action) {
      case BackupAction.CreateBackup create -> BackupObjects.create(writes, namespace, create);
      case BackupAction.DeleteBackup delete -> BackupObjects.delete(client, namespace, delete);
      case BackupAction.CreateJob create -> throw new IllegalStateException("a schedule makes no Job " + create.name());
      case BackupAction.DeleteJob delete -> throw new IllegalStateException("a schedule has no Job " + delete.name());
      case BackupAction.WriteStatuses _, BackupAction.RecordDeltas _, BackupAction.KeepDependents _ -> throw new IllegalStateException("a schedule changes no backup");
      case BackupAction.Release release -> throw new IllegalStateException("a schedule has no finalizer");
    }
  }
}
