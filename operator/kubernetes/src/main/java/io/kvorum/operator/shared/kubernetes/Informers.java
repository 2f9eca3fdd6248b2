package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.status.CredentialsReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** What wakes the reconciler, and the caches behind it. Pods and claims are watched by label, so that nobody else's are kept. */
public final class Informers implements Caches {
  /** The objects in one response to a list. */
  public static final long PAGE = 100;

  /** Of these, the operator needs to know only whether they have changed. */
  static final List<Class<? extends HasMetadata>> APPLIED = List.of(Service.class, PodDisruptionBudget.class, ConfigMap.class, NetworkPolicy.class);

  public static final String BY_NAMESPACE = "by-namespace";

  public static final String BY_CLUSTER = "cluster";
  private static final String BY_NODE = "node";

  private final KubernetesClient reducing;
  private final Map<Class<?>, InformerEventSource<? extends HasMetadata, KvorumCluster>> byKind = new ConcurrentHashMap<>();
  private volatile Optional<InformerEventSource<Secret, KvorumCluster>> secrets = Optional.empty();
  private volatile Optional<InformerEventSource<PersistentVolume, KvorumCluster>> volumes = Optional.empty();
  private volatile IndexerResourceCache<KvorumCluster> clusters;
  private volatile InformerEventSource<Pod, KvorumCluster> pods;
  private volatile InformerEventSource<PersistentVolumeClaim, KvorumCluster> claims;
  private volatile InformerEventSource<KvorumOperation, KvorumCluster> operations;
  private final Backups backups;
  private volatile InformerEventSource<KvorumBackupSchedule, KvorumCluster> schedules;
  private volatile InformerEventSource<Node, KvorumCluster> nodes;
  private final Map<ResourceID, List<String>> workloadProblems = new ConcurrentHashMap<>();
  private final Map<ResourceID, CredentialsReport> credentials = new ConcurrentHashMap<>();
  private final Map<ResourceID, Long> usersReconciledIn = new ConcurrentHashMap<>();

  /** The only cache of backups, which belongs to their reconciler. */
  public interface Backups {
    /** Returns the source that wakes a cluster for the events of its backups. */
    EventSource<?, KvorumCluster> clusterEvents(IndexerResourceCache<KvorumCluster> clusters);

    List<KvorumBackup> backups(String namespace);

    /** Wakes the backups whose status does not fit the cluster's spec. */
    void follow(KvorumCluster cluster);
  }

  /** Takes a client with the serialization of {@link ReducedObjects}. */
  public Informers(KubernetesClient reducing, Backups backups) {
    this.reducing = reducing;
    this.backups = backups;
  }

  public List<EventSource<?, KvorumCluster>> sources(EventSourceContext<KvorumCluster> context) {
    clusters = context.getPrimaryCache();
    pods = labelled(reduced(Pod.class), context);
    pods.addIndexer(BY_NODE, pod -> List.of(Api.orEmpty(pod.getSpec().getNodeName())));
    claims = labelled(reduced(PersistentVolumeClaim.class), context);
    operations = about(KvorumOperation.class, operation -> operation.getSpec().clusterRef(), context);
    schedules = about(KvorumBackupSchedule.class, schedule -> schedule.getSpec().clusterRef(), context);
    schedules.addIndexer(BY_NAMESPACE, schedule -> List.of(schedule.getMetadata().getNamespace()));
    nodes =
        new InformerEventSource<>(
            reduced(Node.class).withSecondaryToPrimaryMapper(this::concerned).withOnUpdateFilter(Informers::matters).withWatchAllNamespaces().build(), context);
    List<EventSource<?, KvorumCluster>> sources =
        new ArrayList<>(List.of(pods, claims, labelled(reduced(KvorumMember.class), context), operations, backups.clusterEvents(clusters), schedules, nodes));
    var watched = context.getControllerConfiguration().getInformerConfig();
    // Without a Service, clients cannot connect, and without its PodDisruptionBudget, a drain can break the quorum. So a deletion does not wait for a timer.
    APPLIED.stream()
        .filter(new WatchPermission(context.getClient(), watched.watchAllNamespaces() ? Set.of("") : watched.getNamespaces())::isGranted)
        .forEach(kind -> sources.add(labelled(reduced(kind).withOnAddFilter(_ -> false).withOnUpdateFilter((_, _) -> false), context)));
    if (new WatchPermission(context.getClient(), Set.of("")).isGranted(PersistentVolume.class)) {
      volumes = Optional.of(new InformerEventSource<>(reduced(PersistentVolume.class).withGenericFilter(_ -> false).withWatchAllNamespaces().build(), context));
    }
    volumes.ifPresent(sources::add);
    return sources;
  }

  /** These wake the reconciler of users: a new CA must reach the Secrets of clients before the members show certificates of it. */
  public EventSource<Secret, KvorumCluster> secretSource(EventSourceContext<KvorumCluster> context) {
    var shared = reduced(Secret.class).withName("cluster-secrets").withGenericFilter(secret -> !ClusterKeys.MEMBER.isOn(secret));
    secrets = Optional.of(labelled(shared, context));
    return secrets.get();
  }

  /** With a mapper to secondary resources, the SDK keeps no index of its own, which nothing here would read. */
  public static <T extends HasMetadata> InformerEventSourceConfiguration.Builder<T> paged(Class<T> kind, Class<? extends HasMetadata> primary) {
    return InformerEventSourceConfiguration.from(kind, primary)
        .withInformerListLimit(PAGE).withPrimaryToSecondaryMapper(_ -> Set.of()).withNamespacesInheritedFromController();
  }

  public <T extends HasMetadata> InformerEventSourceConfiguration.Builder<T> reduced(Class<T> kind) {
    return paged(kind, KvorumCluster.class).withKubernetesClient(reducing);
  }

  /** Objects that name their cluster in their specification. */
  private static <T extends HasMetadata> InformerEventSource<T, KvorumCluster> about(
      Class<T> kind, Function<T, String> cluster, EventSourceContext<KvorumCluster> context) {
    return indexed(paged(kind, KvorumCluster.class), object -> Optional.of(new ClusterRef(object.getMetadata().getNamespace(), cluster.apply(object))), context);
  }

  private <T extends HasMetadata> InformerEventSource<T, KvorumCluster> labelled(
      InformerEventSourceConfiguration.Builder<T> informer, EventSourceContext<KvorumCluster> context) {
    var source = indexed(informer.withLabelSelector(ClusterKeys.CLUSTER.name()), object -> Optional.of(clusterOf(object)), context);
    byKind.put(source.resourceType(), source);
    return source;
  }

  /** Each object wakes its cluster, and is indexed by it. */
  public static <T extends HasMetadata> InformerEventSource<T, KvorumCluster> indexed(
      InformerEventSourceConfiguration.Builder<T> informer, Function<T, Optional<ClusterRef>> cluster, EventSourceContext<KvorumCluster> context) {
    informer.withSecondaryToPrimaryMapper(object -> cluster.apply(object).map(Informers::id).map(Set::of).orElse(Set.of()));
    var source = new InformerEventSource<T, KvorumCluster>(informer.build(), context);
    source.addIndexer(BY_CLUSTER, object -> cluster.apply(object).map(ClusterRef::toString).stream().toList());
    return source;
  }

  private static <T extends HasMetadata> List<T> ofCluster(InformerEventSource<T, KvorumCluster> source, String namespace, String cluster) {
    return source.byIndex(BY_CLUSTER, new ClusterRef(namespace, cluster).toString());
  }

  private static ClusterRef clusterOf(HasMetadata object) {
    return new ClusterRef(object.getMetadata().getNamespace(), object.getMetadata().getLabels().get(ClusterKeys.CLUSTER.name()));
  }

  private static ResourceID id(ClusterRef cluster) {
    return new ResourceID(cluster.name(), cluster.namespace());
  }

  /** The clusters with a member on the node. Others look for a better node on their timer. */
  private Set<ResourceID> concerned(Node node) {
    List<Pod> members = pods.isRunning() ? pods.byIndex(BY_NODE, node.getMetadata().getName()) : List.of();
    return members.stream().map(pod -> id(clusterOf(pod))).collect(Collectors.toSet());
  }

  @Override
  public Optional<String> version(HasMetadata object) {
    return Optional.ofNullable(byKind.get(object.getClass()))
        .filter(InformerEventSource::isRunning)
        .map(cache -> cache.get(ResourceID.fromResource(object)).map(found -> found.getMetadata().getResourceVersion()).orElse(""));
  }

  @Override
  public Optional<Map<String, String>> versions(String namespace, String cluster) {
    if (!byKind.keySet().containsAll(APPLIED) || secrets(namespace, cluster).isEmpty()) {
      return Optional.empty();
    }
    List<HasMetadata> all = new ArrayList<>(clusters.get(new ResourceID(cluster, namespace)).stream().toList());
    byKind.values().forEach(cache -> all.addAll(ofCluster(cache, namespace, cluster)));
    return Optional.of(Caches.versions(all));
  }

  @Override
  public Optional<List<Secret>> secrets(String namespace, String cluster) {
    return secrets.filter(InformerEventSource::isRunning).map(cache -> ofCluster(cache, namespace, cluster));
  }

  @Override
  public Optional<Boolean> isVolumeDeleting(String name) {
    return volumes.flatMap(cache -> cache.get(new ResourceID(name))).map(HasMetadata::isMarkedForDeletion);
  }

  /** Whether the cache has this cluster, and it is not being deleted. Only the API server can tell that there is none. */
  public boolean hasCluster(ClusterRef cluster) {
    return pods.isRunning() && clusters.get(id(cluster)).filter(found -> !found.isMarkedForDeletion()).isPresent();
  }

  /** A reduced status has no heartbeats, so only what may move a leader or a member wakes anybody. */
  private static boolean matters(Node now, Node before) {
    return !Objects.equals(now.getSpec(), before.getSpec())
        || !Objects.equals(now.getMetadata().getLabels(), before.getMetadata().getLabels())
        || now.isMarkedForDeletion() != before.isMarkedForDeletion()
        || !Objects.equals(now.getStatus(), before.getStatus());
  }

  @Override
  public List<Pod> pods(String namespace, String cluster) {
    return ofCluster(pods, namespace, cluster);
  }

  @Override
  public List<Pod> pods() {
    return pods.list(pod -> true).toList();
  }

  @Override
  public List<PersistentVolumeClaim> claims(String namespace, String cluster) {
    return ofCluster(claims, namespace, cluster);
  }

  @Override
  public List<Node> nodes() {
    return nodes.list(node -> true).toList();
  }

  @Override
  public Optional<Node> node(String name) {
    return nodes.get(new ResourceID(name));
  }

  @Override
  public List<KvorumOperation> operations(String namespace, String cluster) {
    return ofCluster(operations, namespace, cluster);
  }

  @Override
  public List<KvorumBackup> backups(String namespace) {
    return backups.backups(namespace);
  }

  Backups backupInformers() {
    return backups;
  }

  @Override
  public List<KvorumBackupSchedule> schedules(String namespace) {
    return schedules.byIndex(BY_NAMESPACE, namespace);
  }

  /** Stores what the reconcile of a cluster's users has found. */
  public void credentials(ResourceID cluster, Optional<CredentialsReport> report) {
    credentials.compute(cluster, (_, _) -> report.orElse(null));
  }

  @Override
  public Optional<CredentialsReport> credentials(String namespace, String cluster) {
    return Optional.ofNullable(credentials.get(new ResourceID(cluster, namespace)));
  }

  /** Records the cluster ID of the store whose users are up to date, or 0 for none. */
  public void usersReconciledIn(ResourceID cluster, long clusterId) {
    usersReconciledIn.compute(cluster, (_, _) -> clusterId == 0 ? null : clusterId);
  }

  @Override
  public long usersReconciledIn(String namespace, String cluster) {
    return usersReconciledIn.getOrDefault(new ResourceID(cluster, namespace), 0L);
  }

  /** Told by those that look after workloads. */
  public void workloadProblems(ResourceID cluster, List<String> problems) {
    workloadProblems.compute(cluster, (_, _) -> problems.isEmpty() ? null : List.copyOf(problems));
  }

  @Override
  public List<String> workloadProblems(String namespace, String cluster) {
    return workloadProblems.getOrDefault(new ResourceID(cluster, namespace), List.of());
  }

  @Override
  public List<KvorumCluster> clusters() {
    return clusters.list(cluster -> true).toList();
  }
}
