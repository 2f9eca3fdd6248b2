package io.kvorum.operator.injection.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.MutatingWebhookConfiguration;
import io.fabric8.kubernetes.api.model.apps.ControllerRevision;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.ReplicaSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.NamespacedKubernetesClient;
import io.fabric8.kubernetes.client.RequestConfig;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.kubernetes.webhook.WebhookObjects;
import io.kvorum.operator.injection.pod.InjectionContext;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.users.identity.Workload;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;

/** The webhook's objects on the API server, and the clusters that its reviews are about. */
public final class KubernetesWebhook implements WebhookObjects, InjectionContext {
  /** An API server that waits for a review does not wait for more than a few seconds. */
  private static final RequestConfig QUICK = quick(2_000);

  /** Three of these come on top of the time for the cluster, within five seconds in all; there is an answer without each. */
  private static final RequestConfig QUICKER = quick(900);

  /** The most pods that decide whether another may start without its agent. */
  private static final long PODS_MAX = 250;

  private static final Logger LOG = Logger.getLogger(KubernetesWebhook.class.getName());

  private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
  private static final Pattern OBJECT_NAME = Pattern.compile("[a-z0-9][-.a-z0-9]*");

  private final KubernetesClient client;
  private final Place place;
  private final Set<String> watched;
  private final ClusterDns clusterDns;

  /**
   * Where the objects are.
   *
   * @param namespace of the operator
   * @param secret with the certificate
   * @param configuration name of the MutatingWebhookConfiguration
   */
  public record Place(String namespace, String secret, String configuration) {}

  /** @param watched namespaces that are looked after, empty for all */
  public KubernetesWebhook(KubernetesClient client, Place place, Set<String> watched, ClusterDns clusterDns) {
    this.client = client;
    this.place = place;
    this.watched = Set.copyOf(watched);
    this.clusterDns = clusterDns;
  }

  private static RequestConfig quick(int millis) {
    return new RequestConfigBuilder().withRequestTimeout(millis).withRequestRetryBackoffLimit(0).build();
  }

  /** Asked anew each time: a cluster may be made in the same breath as its first pods. */
  @Override
  public Optional<KvorumCluster> cluster(ClusterRef asked) {
    // What a pod says becomes part of a path: a name that cannot be one is nobody's.
    if (!known(asked.namespace()) || !NAME.matcher(asked.name()).matches()) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        client
            .adapt(NamespacedKubernetesClient.class)
            .withRequestConfig(QUICK)
            .call(quick -> quick.resources(KvorumCluster.class).inNamespace(asked.namespace()).withName(asked.name()).get()));
  }

  /** Asked anew as well: an old one would have pods refused that the new one admits. What cannot be read counts as absent. */
  @Override
  public List<LimitRange> limitRanges(String namespace) {
    if (!known(namespace)) {
      return List.of();
    }
    try {
      return client
          .adapt(NamespacedKubernetesClient.class)
          .withRequestConfig(QUICKER)
          .call(quick -> quick.limitRanges().inNamespace(namespace).list().getItems());
    } catch (KubernetesClientException e) {
      LOG.log(
          Level.WARNING, "cannot read the LimitRanges of namespace {0}; agents get their usual resources, and Kubernetes may refuse their pods: {1}",
          new Object[] {namespace, e.getMessage()});
      return List.of();
    }
  }

  @Override
  public ClusterDns clusterDns() {
    return clusterDns;
  }

  @Override
  public Optional<Secret> agentSecret(Workload workload) {
    return read(Secret.class, workload.namespace(), workload.secret());
  }

  @Override
  public Optional<Job> job(String namespace, String name) {
    return read(Job.class, namespace, name);
  }

  @Override
  public Optional<HasMetadata> controller(String namespace, OwnerReference reference) {
    return Optional.ofNullable(PodEvictions.CONTROLLERS.get(reference.getApiVersion() + "/" + reference.getKind())).flatMap(kind -> read(kind, namespace, reference.getName()));
  }

  @Override
  public List<Pod> pods(String namespace, LabelSelector selector) {
    if (!known(namespace)) {
      return List.of();
    }
    return client
        .adapt(NamespacedKubernetesClient.class)
        .withRequestConfig(QUICK)
        .call(quick -> quick.pods().inNamespace(namespace).withLabelSelector(selector).list(new ListOptionsBuilder().withLimit(PODS_MAX).build()).getItems());
  }

  @Override
  public List<? extends HasMetadata> revisions(HasMetadata workload, LabelSelector selector) {
    Class<? extends HasMetadata> kind = workload instanceof Deployment ? ReplicaSet.class : ControllerRevision.class;
    try {
      return client.adapt(NamespacedKubernetesClient.class).withRequestConfig(QUICKER).call(quick ->
          quick.resources(kind).inNamespace(workload.getMetadata().getNamespace()).withLabelSelector(selector).list(new ListOptionsBuilder().withLimit(PODS_MAX).build()).getItems());
    } catch (KubernetesClientException e) {
      LOG.log(Level.WARNING, "cannot list the revisions of {0}, so a rollback counts as a new template: {1}", new Object[] {workload.getMetadata().getName(), RefusalTracker.message(e)});
      return List.of();
    }
  }

  /** What cannot be read counts as absent. */
  private <T extends HasMetadata> Optional<T> read(Class<T> kind, String namespace, String name) {
    if (!known(namespace) || !OBJECT_NAME.matcher(name).matches()) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(client.adapt(NamespacedKubernetesClient.class).withRequestConfig(QUICKER).call(quick -> quick.resources(kind).inNamespace(namespace).withName(name).get()));
    } catch (KubernetesClientException e) {
      LOG.log(Level.WARNING, "cannot read {0}; a pod gets its agent without this check: {1}", new Object[] {"the " + kind.getSimpleName() + " " + name, RefusalTracker.message(e)});
      return Optional.empty();
    }
  }

  private boolean known(String namespace) {
    return NAME.matcher(namespace).matches() && (watched.isEmpty() || watched.contains(namespace));
  }

  @Override
  public Optional<Secret> secret() {
    return Optional.ofNullable(client.secrets().inNamespace(place.namespace()).withName(place.secret()).get());
  }

  @Override
  public void save(Secret secret) {
    if (secret.getMetadata().getResourceVersion() == null) {
      client.resource(secret).create();
    } else {
      client.resource(secret).fieldManager(Names.FIELD_MANAGER).forceConflicts().serverSideApply();
    }
  }

  @Override
  public boolean trusts(String bundle) {
    return configuration().filter(one -> one.getWebhooks().stream().allMatch(webhook -> encoded(bundle).equals(webhook.getClientConfig().getCaBundle()))).isPresent();
  }

  @Override
  public boolean trustsNobody() {
    return configuration().filter(one -> one.getWebhooks().stream().allMatch(webhook -> Objects.requireNonNullElse(webhook.getClientConfig().getCaBundle(), "").isEmpty())).isPresent();
  }

  @Override
  public void trust(String bundle) {
    MutatingWebhookConfiguration found =
        configuration().orElseThrow(() -> new IllegalStateException("there is no MutatingWebhookConfiguration " + place.configuration() + ": no pod gets an agent"));
    List<Map<String, Object>> webhooks =
        found.getWebhooks().stream().map(one -> Map.of("name", one.getName(), "clientConfig", Map.of("caBundle", encoded(bundle)))).toList();
    client.resource(found).patch(PatchContext.of(PatchType.STRATEGIC_MERGE), Serialization.asJson(Map.of("webhooks", webhooks)));
  }

  private Optional<MutatingWebhookConfiguration> configuration() {
    return Optional.ofNullable(client.admissionRegistration().v1().mutatingWebhookConfigurations().withName(place.configuration()).get());
  }

  private static String encoded(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }
}
