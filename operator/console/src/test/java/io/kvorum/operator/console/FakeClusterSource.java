package io.kvorum.operator.console;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Supplies the clusters that a test adds, and records the objects that are created. */
final class FakeClusterSource implements ClusterSource {
  final Map<ClusterRef, KvorumCluster> known = new ConcurrentHashMap<>();
  final List<String> made = new CopyOnWriteArrayList<>();
  volatile List<Endpoint> members = List.of();

  /** Adds a cluster with the single member kv-0, or replaces its status. */
  ClusterRef put(String namespace, String name, String status) {
    KvorumCluster cluster = Examples.cluster("  replicas: 1\n");
    cluster.getMetadata().setNamespace(namespace);
    cluster.getMetadata().setName(name);
    cluster.setStatus(Serialization.unmarshal("---\n" + status, KvorumClusterStatus.class));
    known.put(ClusterSource.ref(cluster), cluster);
    return ClusterSource.ref(cluster);
  }

  @Override
  public List<KvorumCluster> clusters() {
    return List.copyOf(known.values());
  }

  @Override
  public List<ClusterEvent> events(ClusterRef cluster) {
    return List.of(
        new ClusterEvent("Normal", "Told", "secret", "KvorumCluster/" + cluster.name(), 1, "now"));
  }

  @Override
  public ConnectionInfo connectionInfo(KvorumCluster cluster) {
    return new ConnectionInfo(members, StoreAccess.PLAIN);
  }

  @Override
  public void create(ClusterRef cluster, KvorumOperation operation, Caller caller) {
    made.add(caller.name() + " " + cluster + " " + Serialization.asJson(operation.getSpec()));
  }

  @Override
  public void create(ClusterRef cluster, KvorumBackup backup, Caller caller) {
    made.add(caller.name() + " " + cluster + " " + Serialization.asJson(backup.getSpec()));
  }
}
