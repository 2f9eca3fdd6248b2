package io.kvorum.operator.console.kubernetes;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.cluster.kubernetes.certificates.StoreAccessReader;
import io.kvorum.operator.cluster.kubernetes.operation.SignedRequests;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ClusterEvent;
import io.kvorum.operator.console.ClusterSource;
import io.kvorum.operator.console.ConsoleException;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;

/**
 * Supplies clusters from the operator's informer caches. Events and credentials are read on demand
 * and cached for a few seconds. Thread-safe.
 */
public final class KubernetesClusterSource implements ClusterSource {
  private static final Duration CREDENTIALS_TTL = Duration.ofSeconds(10);
  private static final Duration EVENTS_TTL = Duration.ofSeconds(5);
  private static final int CLUSTERS_MAX = 128;

  private final Installation installation;
  private final Caches caches;
  private final LoadingCache<ClusterRef, StoreAccess> access;
  private final LoadingCache<ClusterRef, List<ClusterEvent>> events;

  public KubernetesClusterSource(Installation installation) {
    this.installation = installation;
    this.caches = installation.caches();
    StoreAccessReader source = new StoreAccessReader(installation);
    this.access =
        Caffeine.newBuilder()
            .expireAfterWrite(CREDENTIALS_TTL)
            .maximumSize(CLUSTERS_MAX)
            .build(ref -> cluster(ref).map(source::of).orElse(StoreAccess.PLAIN));
    ClusterEvents reader = new ClusterEvents(installation.client(), caches);
    this.events =
        Caffeine.newBuilder()
            .expireAfterWrite(EVENTS_TTL)
            .maximumSize(CLUSTERS_MAX)
            .build(reader::of);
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
  public List<ClusterEvent> events(ClusterRef cluster) {
    return events.get(cluster);
  }

  /** Includes only the members whose pod has an IP address. */
  @Override
  public ConnectionInfo connectionInfo(KvorumCluster cluster) {
    ClusterRef ref = ClusterSource.ref(cluster);
    List<Endpoint> members =
        caches.pods(ref.namespace(), ref.name()).stream()
            .filter(KubernetesClusterSource::isMember)
            .map(pod -> pod.getMetadata().getName())
            .map(name -> new Endpoint(name, PodConfig.clientUrl(cluster, name)))
            .toList();
    return new ConnectionInfo(members, access.get(ref));
  }

  private static boolean isMember(Pod pod) {
    return ClusterKeys.MEMBER.isOn(pod)
        && pod.getStatus() != null
        && pod.getStatus().getPodIP() != null;
  }

  @Override
  public void create(ClusterRef cluster, KvorumOperation operation, Caller caller) {
    createObject(cluster, operation, caller);
  }

  @Override
  public void create(ClusterRef cluster, KvorumBackup backup, Caller caller) {
    createObject(cluster, backup, caller);
  }

  private void createObject(ClusterRef cluster, HasMetadata object, Caller caller) {
    object.setMetadata(
        new ObjectMetaBuilder(object.getMetadata())
            .withNamespace(cluster.namespace())
            .addToAnnotations(ClusterKeys.REQUESTED_BY.name(), caller.name())
            .build());
    try {
      if (object instanceof KvorumOperation operation) {
        new SignedRequests(installation).sign(operation);
      }
      installation.client().resource(object).create();
    } catch (KubernetesClientException e) {
      String why = e.getStatus() == null ? "no response" : e.getStatus().getMessage();
      throw new ConsoleException(
          HttpURLConnection.HTTP_BAD_GATEWAY, "the API server rejected the request: " + why);
    }
  }
}
