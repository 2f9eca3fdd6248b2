package io.kvorum.operator.cluster.kubernetes.certificates;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.UserKeys;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.Declaration;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds a cluster's KvorumUsers and agents. It asks the API server, because a step of a trust
 * change must not rely on a cache.
 */
final class ClientSecrets {
  private ClientSecrets() {}

  static List<Secret> list(KubernetesClient client, KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    String own = cluster.getMetadata().getNamespace();
    return Stream.of(
            Map.of(UserKeys.USER_OF.name(), name, UserKeys.USER_OF_NAMESPACE.name(), own),
            Map.of(UserKeys.AGENT_OF.name(), name, UserKeys.AGENT_OF_NAMESPACE.name(), own))
        .flatMap(labels ->
            inAllowedNamespaces(
                cluster,
                namespace ->
                    client.secrets().inNamespace(namespace).withLabels(labels).list().getItems()))
        .toList();
  }

  static Optional<String> agentWithoutCertificate(KubernetesClient client, KvorumCluster cluster) {
    return inAllowedNamespaces(
            cluster,
            namespace ->
                client
                    .pods()
                    .inNamespace(namespace)
                    .withLabel(InjectionKeys.INJECT.name(), cluster.getMetadata().getName())
                    .list()
                    .getItems())
        .filter(pod -> !Surroundings.pod(pod).ended() && AgentContainer.lacksCertificate(pod))
        .map(Pod::getMetadata)
        .filter(pod ->
            Declaration.of(pod, pod.getNamespace())
                .filter(asked ->
                    asked.cluster().namespace().equals(cluster.getMetadata().getNamespace()))
                .isPresent())
        .map(pod -> pod.getNamespace() + "/" + pod.getName())
        .findFirst();
  }

  private static <T extends HasMetadata> Stream<T> inAllowedNamespaces(
      KvorumCluster cluster, Function<String, List<T>> list) {
    Set<String> namespaces = new TreeSet<>(Set.of(cluster.getMetadata().getNamespace()));
    cluster.getSpec().injection().namespaces().forEach(allowed -> namespaces.add(allowed.name()));
    List<T> found = new ArrayList<>();
    for (String namespace : namespaces) {
      try {
        found.addAll(list.apply(namespace));
      } catch (KubernetesClientException e) {
        // The operator serves no clients in a namespace that it may not read.
        if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
          throw e;
        }
      }
    }
    return found.stream().filter(object -> !object.isMarkedForDeletion());
  }
}
