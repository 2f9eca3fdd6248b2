package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.api.InjectionSpec;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.users.UserSecret;
import io.kvorum.operator.workload.AgentSecret;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds out whether the operator has given a cluster's CA to KvorumUsers or agents. */
final class ClientSecrets {
  private ClientSecrets() {}

  /** Asks the API server, so it is for the few minutes of a CA rotation only. */
  static boolean exist(KubernetesClient client, KvorumCluster cluster) {
    String name = cluster.getMetadata().getName();
    String own = cluster.getMetadata().getNamespace();
    List<Map<String, String>> selectors =
        List.of(
            Map.of(UserSecret.CLUSTER, name, UserSecret.CLUSTER_NAMESPACE, own),
            Map.of(AgentSecret.CLUSTER, name, AgentSecret.CLUSTER_NAMESPACE, own));
    return Stream.concat(
            Stream.of(own),
            cluster.getSpec().injection().namespaces().stream().map(InjectionSpec.Allowed::name))
        .anyMatch(in -> selectors.stream().anyMatch(labels -> exist(client, in, labels)));
  }

  private static boolean exist(
      KubernetesClient client, String namespace, Map<String, String> labels) {
    try {
      return !client
          .secrets()
          .inNamespace(namespace)
          .withLabels(labels)
          .list(new ListOptionsBuilder().withLimit(1L).build())
          .getItems()
          .isEmpty();
    } catch (KubernetesClientException e) {
      // The operator writes no Secrets to a namespace that it may not read.
      return e.getCode() != HttpURLConnection.HTTP_FORBIDDEN;
    }
  }
}
