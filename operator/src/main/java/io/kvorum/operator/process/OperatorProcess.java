package io.kvorum.operator.process;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.Cloner;
import io.javaoperatorsdk.operator.api.config.ControllerConfigurationOverrider;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfiguration;
import io.javaoperatorsdk.operator.monitoring.micrometer.MicrometerMetrics;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.retry.GenericRetry;
import io.kvorum.operator.backups.kubernetes.BackupInformers;
import io.kvorum.operator.backups.kubernetes.BackupReconciler;
import io.kvorum.operator.backups.kubernetes.BackupRuntime;
import io.kvorum.operator.backups.kubernetes.CachedBackups;
import io.kvorum.operator.backups.kubernetes.ScheduleReconciler;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.kubernetes.ClusterMetrics;
import io.kvorum.operator.cluster.kubernetes.ClusterReconciler;
import io.kvorum.operator.cluster.kubernetes.KubernetesRuntime;
import io.kvorum.operator.cluster.kubernetes.operation.OperationAdmission;
import io.kvorum.operator.cluster.status.StatusAuthor;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.console.kubernetes.KubernetesConsole;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.kubernetes.PodEvictions;
import io.kvorum.operator.injection.repair.AgentRepair;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.kubernetes.CoreGroup;
import io.kvorum.operator.shared.kubernetes.CrdInstaller;
import io.kvorum.operator.shared.kubernetes.Dependents;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.ReducedObjects;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.OperatorVersion;
import io.kvorum.operator.users.kubernetes.AgentSecretReconciler;
import io.kvorum.operator.users.kubernetes.OrphanedSecrets;
import io.kvorum.operator.users.kubernetes.UserAdmission;
import io.kvorum.operator.users.kubernetes.UserInformers;
import io.kvorum.operator.users.kubernetes.UserObjects;
import io.kvorum.operator.users.kubernetes.WorkloadInformers;
import io.kvorum.operator.users.kubernetes.WorkloadReconciler;
import io.kvorum.operator.users.kubernetes.WorkloadRuntime;
import io.micrometer.core.instrument.MeterRegistry;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.StartupEvent;
import io.vertx.core.Vertx;
import jakarta.enterprise.event.Observes;
import jakarta.inject.Inject;
import jakarta.inject.Singleton;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Puts the operator together and runs it from the container's start to its end. */
@Singleton
public final class OperatorProcess {
  /** A cluster is looked at as often as this when nothing happens to it. */
  private static final Duration LOOK = Duration.ofSeconds(30);

  private static final Duration LOOK_SELDOM = Duration.ofHours(1);

  private static final Duration LOOK_AT_ORPHANS = Duration.ofMinutes(10);

  /** An answer about the lease that takes longer is of no use. */
  private static final int LEASE_MILLIS = 3_000;

  /** What is under way may end by itself for so long. The lease is renewed meanwhile, and a pod has half a minute. */
  private static final Duration ENDING = Duration.ofSeconds(10);

  private static final int RETRY_FIRST_MILLIS = 1_000;
  private static final double RETRY_GROWTH = 1.5;
  private static final int RETRY_MAX_MILLIS = 30_000;

  private final MeterRegistry metrics;
  private final Vertx vertx;

  /** Everything that acts, but for the webhook's certificate. What comes after its end is dropped: another operator sees to it. */
  private final ThreadPoolExecutor acting = new ReconcileExecutor(Duration.ofMinutes(2));

  private volatile KubernetesClient client;
  private volatile Operator operator;
  private volatile Optional<LeaseMonitor> leadership = Optional.empty();
  private volatile Optional<WebhookProcess> webhook = Optional.empty();
  private volatile Optional<KubernetesConsole> console = Optional.empty();

  @Inject
  OperatorProcess(MeterRegistry metrics, Vertx vertx) {
    this.metrics = metrics;
    this.vertx = vertx;
  }

  void start(@Observes StartupEvent event) {
    Clock clock = Clock.systemUTC();
    client = new KubernetesClientBuilder().withKubernetesSerialization(CachedBackups.serialization()).build();
    Settings settings = Settings.of(System.getenv(), () -> client.getApiGroup("security.openshift.io") != null);
    if (settings.updatesKinds()) {
      CrdInstaller.update(client);
    }
    BackupInformers backups = new BackupInformers();
    Informers informers = new Informers(new KubernetesClientBuilder().withKubernetesSerialization(ReducedObjects.ofClusters()).build(), backups);
    // The pod's name alone would be that of the container before a restart, too.
    String identity = settings.instance() + "_" + UUID.randomUUID();
    leadership = settings.leaseNamespace().isEmpty() ? Optional.empty() : Optional.of(leadership(settings, client, clock, identity));
    BooleanSupplier leads = () -> leadership.map(LeaseMonitor::holds).orElse(true);
    // Reconciles have their own connections and threads, so that they delay neither the Lease nor the webhook.
    KubernetesClient working = new KubernetesClientBuilder().withKubernetesSerialization(ReducedObjects.ofWholeObjects(true)).build();
    Installation installation =
        new Installation(working, informers, settings.defaults(), clock, new SecureRandom(), settings.instance(), leads, settings.leaseNamespace())
            .restoringFrom(Settings.restoreSources(System.getenv()));
    Operator made = operator(settings, client, identity);
    StatusAuthor author = new StatusAuthor(identity, settings.leaseNamespace(), settings.publicLease());
    Dependents dependents = new Dependents();
    made.register(new ClusterReconciler(informers, id -> unit(installation, author, id), new ClusterMetrics(metrics), dependents), override -> watch(override, settings));
    made.register(new OperationAdmission(working, clock, dependents, settings.instance()), override -> watch(override, settings));
    BackupRuntime runtime = new BackupRuntime(installation, backups);
    made.register(new BackupReconciler(backups, runtime), override -> backups.configure(watch(override, settings), runtime::isSettled));
    made.register(new ScheduleReconciler(backups, runtime, dependents), override -> watch(override, settings).withReconciliationMaxInterval(LOOK_SELDOM));
    WorkloadInformers workloads = new WorkloadInformers(informers, new KubernetesClientBuilder().withKubernetesSerialization(ReducedObjects.ofAgentPods()).build());
    Optional<UserInformers> users = UserObjects.served(client, settings.namespaces()) ? Optional.of(new UserInformers()) : Optional.empty();
    if (users.isPresent()) {
      made.register(new UserAdmission(installation, informers, settings.namespaces()), override -> watch(override, settings));
    }
    PodEvictions evictions = new PodEvictions(client, new EventPublisher(client, clock, settings.instance()));
    made.register(
        new WorkloadReconciler(
            workloads, users, id -> new WorkloadRuntime(installation, workloads, users, settings.namespaces(), new ClusterRef(id.getNamespace().orElseThrow(), id.getName())),
            () -> new AgentRepair(evictions, settings.repairsAgents()), informers),
        override -> watch(override, settings).withOnUpdateFilter(WorkloadReconciler::matters));
    made.register(
        new AgentSecretReconciler(new OrphanedSecrets(client, clock), informers), override -> watch(override, settings).withReconciliationMaxInterval(LOOK_AT_ORPHANS));
    if (!settings.webhookService().isEmpty()) {
      WebhookProcess process = new WebhookProcess(settings, client, vertx, clock, leads, workloads);
      process.start();
      webhook = Optional.of(process);
    }
    leadership.ifPresent(LeaseMonitor::start);
    made.start();
    operator = made;
    // Behind the caches that it shows.
    console = KubernetesConsole.Settings.of(System.getenv()).flatMap(wanted -> KubernetesConsole.open(vertx, wanted, OperatorVersion.read(), installation));
  }

  private static LeaseMonitor leadership(Settings settings, KubernetesClient client, Clock clock, String identity) {
    KubernetesClient impatient =
        client.newClient(new RequestConfigBuilder().withRequestTimeout(LEASE_MILLIS).withRequestRetryBackoffLimit(0).build()).adapt(KubernetesClient.class);
    return new LeaseMonitor(
        identity, clock, () -> impatient.leases().inNamespace(settings.leaseNamespace()).withName(Names.FIELD_MANAGER).get(),
        changed -> impatient.resource(changed).update(),
        // Not an orderly exit: that would wait for what is under way, which is just what must end.
        () -> Runtime.getRuntime().halt(1));
  }

  private static <T extends HasMetadata> ControllerConfigurationOverrider<T> watch(ControllerConfigurationOverrider<T> override, Settings settings) {
    override.withReconciliationMaxInterval(LOOK).withInformerListLimit(Informers.PAGE);
    override.withRetry(
        new GenericRetry().setInitialInterval(RETRY_FIRST_MILLIS).setIntervalMultiplier(RETRY_GROWTH).setMaxInterval(RETRY_MAX_MILLIS).setMaxAttempts(-1));
    if (settings.namespaces().isEmpty()) {
      override.watchingAllNamespaces();
    } else {
      override.settingNamespaces(settings.namespaces());
    }
    return override;
  }

  @SuppressWarnings({"deprecation", "removal"}) // The SDK's newer class renames the metrics, and its builder allows "no exit" only in tests.
  private Operator operator(Settings settings, KubernetesClient client, String identity) {
    metrics.config().meterFilter(new CoreGroup());
    return new Operator(
        override -> {
          override.withKubernetesClient(client).withCloseClientOnStop(false).withExecutorService(acting).withMetrics(MicrometerMetrics.withoutPerResourceMetrics(metrics));
          override.withCacheSyncTimeout(Duration.ofMinutes(10));
          override.withResourceCloner(new Cloner() {
            /** Once a cluster has its finalizer, neither the SDK nor a reconciler changes the object that it is given. */
            @Override
            public <R extends HasMetadata> R clone(R object) {
              return object instanceof KvorumCluster && object.hasFinalizer(Api.FINALIZER) ? object : client.getKubernetesSerialization().clone(object);
            }
          });
          if (!settings.leaseNamespace().isEmpty()) {
            boolean exits = false; // Leadership ends a process that has lost its lease; the elector would also cut off one that is stopped in order
            override.withLeaderElectionConfiguration(
                new LeaderElectionConfiguration(
                    Names.FIELD_MANAGER, settings.leaseNamespace(), LeaseMonitor.LEASE, LeaderElectionConfiguration.RENEW_DEADLINE_DEFAULT_VALUE,
                    LeaderElectionConfiguration.RETRY_PERIOD_DEFAULT_VALUE, identity,
                    new LeaderCallbacks(() -> leadership.ifPresent(LeaseMonitor::began), () -> leadership.ifPresent(LeaseMonitor::lost), leader -> {}), exits));
          }
        });
  }

  private static ClusterReconciler.Unit unit(Installation installation, StatusAuthor author, ResourceID id) {
    KubernetesRuntime runtime =
        new KubernetesRuntime(installation, new ClusterRef(id.getNamespace().orElseThrow(), id.getName()));
    GrpcStoreAdmin store = new GrpcStoreAdmin(runtime::access, installation.clock());
    return new ClusterReconciler.Unit(
        new ClusterEngine(runtime, store, new Planner()::plan, (seen, plan) -> author.sign(StatusWriter.status(seen, plan), seen.cluster(), seen.at()), ClusterEngine.Progress.NONE), store);
  }

  void stop(@Observes ShutdownEvent event) {
    leadership.ifPresent(LeaseMonitor::closing);
    console.ifPresent(KubernetesConsole::close);
    webhook.ifPresent(WebhookProcess::close);
    boolean idle = ended() && webhook.map(WebhookProcess::idle).orElse(true);
    if (operator != null) {
      operator.stop();
    }
    if (idle) {
      leadership.ifPresent(LeaseMonitor::release);
    }
    leadership.ifPresent(LeaseMonitor::close);
    if (client != null) {
      client.close();
    }
  }

  /** Nothing is begun any more; whether all that was has ended. */
  private boolean ended() {
    acting.shutdown();
    acting.getQueue().clear();
    try {
      return acting.awaitTermination(ENDING.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** All informers run and have read their objects once; one whose watch broke connects again by itself. True also while another instance holds the lease. */
  boolean healthy() {
    Operator running = operator;
    return running != null && (!running.getRuntimeInfo().isStarted() || running.getRuntimeInfo().allEventSourcesAreHealthy());
  }

  boolean started() {
    return operator != null;
  }

  /** The webhook is ready for requests, or there is none. */
  boolean webhookReady() {
    return webhook.map(WebhookProcess::ready).orElse(true);
  }
}
