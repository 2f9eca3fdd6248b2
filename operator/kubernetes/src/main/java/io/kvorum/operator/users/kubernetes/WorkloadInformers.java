package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Workload;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What wakes those who look after workloads, and the caches behind it. Pods and Secrets are watched by label, so that nobody else's are kept. */
public final class WorkloadInformers implements WorkloadCaches {
  private final Informers shared;
  private final KubernetesClient reducing;
  private volatile IndexerResourceCache<KvorumCluster> clusters;
  private volatile InformerEventSource<Pod, KvorumCluster> pods;
  private volatile InformerEventSource<Secret, KvorumCluster> secrets;

  public WorkloadInformers(Informers shared, KubernetesClient reducing) {
    this.reducing = reducing;
    this.shared = shared;
  }

  List<EventSource<?, KvorumCluster>> sources(EventSourceContext<KvorumCluster> context) {
    clusters = context.getPrimaryCache();
    pods =
        Informers.indexed(
            shared.reduced(Pod.class).withKubernetesClient(reducing).withName("agent-pods").withLabelSelector(InjectionKeys.INJECT.name())
                .withOnUpdateFilter(WorkloadInformers::matters),
            pod -> Declaration.of(pod.getMetadata(), pod.getMetadata().getNamespace()).map(Declaration::cluster), context);
    secrets = Informers.indexed(shared.reduced(Secret.class).withName("agent-secrets").withLabelSelector(UserKeys.AGENT_OF.name()), AgentSecret::cluster, context);
    return List.of(pods, secrets, shared.secretSource(context));
  }

  /** Kubelets report often; what a pod declares, and whether it has ended, is all that counts here. */
  private static boolean matters(Pod now, Pod before) {
    return !Objects.equals(now.getMetadata().getLabels(), before.getMetadata().getLabels())
        || !Objects.equals(now.getMetadata().getAnnotations(), before.getMetadata().getAnnotations())
        || !Objects.equals(now.getStatus().getPhase(), before.getStatus().getPhase());
  }

  @Override
  public List<Pod> agentPods() {
    return pods.isRunning() ? pods.list(pod -> true).toList() : List.of();
  }

  @Override
  public List<Pod> agentPods(ClusterRef cluster) {
    return pods.byIndex(Informers.BY_CLUSTER, cluster.toString());
  }

  @Override
  public List<Secret> agentSecrets(ClusterRef cluster) {
    return secrets.byIndex(Informers.BY_CLUSTER, cluster.toString());
  }

  @Override
  public Optional<Secret> agentSecret(Workload workload) {
    return secrets.get(new ResourceID(workload.secret(), workload.namespace())).filter(secret -> AgentSecret.workload(secret).equals(Optional.of(workload)));
  }

  /** Clusters that are there. */
  Set<ResourceID> all() {
    return clusters.list(cluster -> true).map(ResourceID::fromResource).collect(Collectors.toSet());
  }
}
