package io.kvorum.operator.console.kubernetes;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.KvorumBackup;
import io.kvorum.operator.api.KvorumBackupSchedule;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumOperation;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ConsoleException;
import io.kvorum.operator.console.Estate;
import io.kvorum.operator.console.Happening;
import io.kvorum.operator.desired.Names;
import io.kvorum.operator.desired.PodConfig;
import io.kvorum.operator.runtime.kubernetes.Caches;
import io.kvorum.operator.runtime.kubernetes.ClusterAccess;
import io.kvorum.operator.runtime.kubernetes.KubernetesRuntime;
import io.kvorum.operator.store.StoreAccess;
import io.kvorum.operator.store.StoreAdmin.Endpoint;
import io.kvorum.operator.workload.Declaration.ClusterRef;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;

/**
 * Clusters of Kubernetes, out of the caches that the operator has anyway. Events and credentials
 * are read when somebody looks, and shared for some seconds. Any thread.
 */
public final class KubernetesEstate implements Estate {
  /** Annotation that names who asked for an object in the console. */
  static final String REQUESTED_BY = Api.GROUP + "/requested-by";

  private static final Duration CREDENTIALS = Duration.ofSeconds(10);
  private static final Duration EVENTS = Duration.ofSeconds(5);
  private static final int CLUSTERS = 128;

  private final KubernetesRuntime.Installation installation;
  private final Caches caches;
  private final LoadingCache<ClusterRef, StoreAccess> access;
  private final LoadingCache<ClusterRef, List<Happening>> events;

  /** Shows what this installation looks after. */
  public KubernetesEstate(KubernetesRuntime.Installation installation) {
    this.installation = installation;
    this.caches = installation.caches();
    ClusterAccess source = new ClusterAccess(installation);
    this.access =
        Caffeine.newBuilder()
            .expireAfterWrite(CREDENTIALS)
            .maximumSize(CLUSTERS)
            .build(ref -> cluster(ref).map(source::of).orElse(StoreAccess.PLAIN));
    ClusterEvents told = new ClusterEvents(installation.client(), caches);
    this.events =
        Caffeine.newBuilder().expireAfterWrite(EVENTS).maximumSize(CLUSTERS).build(told::of);
  }

  @Override
  public List<KvorumCluster> clusters() {
    return caches.clusters();
  }

  @Override
  public List<KvorumBackup> backups(ClusterRef cluster) {
    return caches.backups(cluster.namespace()).stream()
        .filter(backup -> backup.getSpec().clusterRef().equals(cluster.name()))
        .toList();
  }

  @Override
  public List<KvorumBackupSchedule> schedules(ClusterRef cluster) {
    return caches.schedules(cluster.namespace()).stream()
        .filter(schedule -> schedule.getSpec().clusterRef().equals(cluster.name()))
        .toList();
  }

  @Override
  public List<Happening> events(ClusterRef cluster) {
    return events.get(cluster);
  }

  /** Members whose pod has an address. */
  @Override
  public Reach reach(KvorumCluster cluster) {
    ClusterRef ref = Estate.ref(cluster);
    List<Endpoint> members =
        caches.pods(ref.namespace(), ref.name()).stream()
            .filter(KubernetesEstate::isMember)
            .map(pod -> pod.getMetadata().getName())
            .map(name -> new Endpoint(name, PodConfig.clientUrl(cluster, name)))
            .toList();
    return new Reach(members, access.get(ref));
  }

  private static boolean isMember(Pod pod) {
    return pod.getMetadata().getLabels().containsKey(Names.MEMBER)
        && pod.getStatus() != null
        && pod.getStatus().getPodIP() != null;
  }

  @Override
  public void create(ClusterRef cluster, KvorumOperation operation, Caller caller) {
    make(cluster, operation, caller);
  }

  @Override
  public void create(ClusterRef cluster, KvorumBackup backup, Caller caller) {
    make(cluster, backup, caller);
  }

  private void make(ClusterRef cluster, HasMetadata object, Caller caller) {
    object.setMetadata(
        new ObjectMetaBuilder(object.getMetadata())
            .withNamespace(cluster.namespace())
            .addToAnnotations(REQUESTED_BY, caller.name())
            .build());
    try {
      installation.client().resource(object).create();
    } catch (KubernetesClientException e) {
      String why = e.getStatus() == null ? "no answer" : e.getStatus().getMessage();
      throw new ConsoleException(
          HttpURLConnection.HTTP_BAD_GATEWAY, "the API server did not take the request: " + why);
    }
  }
}
