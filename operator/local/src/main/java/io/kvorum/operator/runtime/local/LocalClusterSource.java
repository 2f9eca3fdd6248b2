package io.kvorum.operator.runtime.local;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ClusterEvent;
import io.kvorum.operator.console.ClusterSource;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Supplies the local cluster as of the last reconcile, and its Events since the process started.
 */
final class LocalClusterSource implements ClusterSource {
  /** A local cluster has no namespace, so the console shows this one. */
  private static final String NAMESPACE = "local";

  private static final int EVENTS_MAX = 100;

  private final LocalFolder folder;
  private final Supplier<StoreAccess> access;
  private final InstantSource clock;
  private final Deque<ClusterEvent> events = new ArrayDeque<>();
  private volatile List<KvorumCluster> clusters = List.of();
  private volatile List<Endpoint> members = List.of();

  LocalClusterSource(LocalFolder folder, Supplier<StoreAccess> access, InstantSource clock) {
    this.folder = folder;
    this.access = access;
    this.clock = clock;
  }

  void update(KvorumCluster cluster, List<Endpoint> endpoints) {
    KvorumCluster named = new KvorumCluster();
    named.setMetadata(
        new ObjectMetaBuilder(cluster.getMetadata()).withNamespace(NAMESPACE).build());
    named.setSpec(cluster.getSpec());
    named.setStatus(cluster.getStatus());
    members = List.copyOf(endpoints);
    clusters = List.of(named);
  }

  void addEvent(PlannedEvent event) {
    ClusterEvent last =
        new ClusterEvent(
            event.reason().warning() ? "Warning" : "Normal",
            event.reason().text(),
            event.message(),
            event.member().isEmpty() ? "KvorumCluster" : "KvorumMember/" + event.member(),
            1,
            Api.time(clock.instant()));
    synchronized (events) {
      events.addFirst(last);
      if (events.size() > EVENTS_MAX) {
        events.removeLast();
      }
    }
  }

  @Override
  public List<KvorumCluster> clusters() {
    return clusters;
  }

  @Override
  public List<ClusterEvent> events(ClusterRef cluster) {
    synchronized (events) {
      return List.copyOf(events);
    }
  }

  @Override
  public ConnectionInfo connectionInfo(KvorumCluster cluster) {
    return new ConnectionInfo(members, access.get());
  }

  @Override
  public void create(ClusterRef cluster, KvorumOperation operation, Caller caller) {
    operation.getMetadata().setAnnotations(Map.of(ClusterKeys.REQUESTED_BY.name(), caller.name()));
    operation.getMetadata().setCreationTimestamp(Api.time(clock.instant()));
    try {
      folder.ask(operation);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void create(ClusterRef cluster, KvorumBackup backup, Caller caller) {
    throw new UnsupportedOperationException("kvorum up does not take backups");
  }
}
