package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.KvorumCluster;
import java.util.List;
import java.util.Optional;

/** Decides whether an operation or schedule gets conditions, on which older clients fail. */
public final class ExtendedStatus {
  private ExtendedStatus() {}

  /** If the resource's cluster does not exist, the other clusters of its namespace decide. */
  public static boolean isWanted(
      KubernetesClient client, Optional<KvorumCluster> cluster, HasMetadata resource) {
    String namespace = resource.getMetadata().getNamespace();
    List<KvorumCluster> deciding =
        cluster
            .map(List::of)
            .orElseGet(() ->
                client.resources(KvorumCluster.class).inNamespace(namespace).list().getItems());
    return !deciding.isEmpty() && deciding.stream().allMatch(KvorumCluster::hasExtendedStatus);
  }
}
