package io.kvorum.operator.cluster.state;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.KubernetesJson;
import java.util.Map;
import java.util.Optional;

/**
 * The {@code spec.bootstrap} that a cluster had when it started. It decides which users, backups
 * and PVCs came from another cluster, so a later edit of that field must not replace it.
 */
public final class InitialBootstrap {
  private InitialBootstrap() {}

  public static Optional<BootstrapSpec> of(KvorumCluster cluster) {
    Optional<String> recorded = recorded(cluster);
    if (recorded.isEmpty()) {
      // A release that kept no such record has still noted that there was no bootstrap.
      boolean none =
          !cluster.known().clusterID().isEmpty()
              && ClusterKeys.BOOTSTRAP_HASH.text(cluster).equals("none");
      return Optional.ofNullable(none ? null : cluster.getSpec().bootstrap());
    }
    try {
      return Optional.ofNullable(
          KubernetesJson.mapper().readValue(recorded.get(), BootstrapSpec.class));
    } catch (JsonProcessingException garbled) {
      return Optional.empty();
    }
  }

  /** Returns the annotation for a cluster that has started and does not have it yet. */
  public static Map<String, String> missingAnnotations(KvorumCluster cluster) {
    if (cluster.known().clusterID().isEmpty() || recorded(cluster).isPresent()) {
      return Map.of();
    }
    String json =
        of(cluster).map(one -> KubernetesJson.mapper().valueToTree(one).toString()).orElse("null");
    return Map.of(
        ClusterKeys.INITIAL_BOOTSTRAP.name(), cluster.getMetadata().getUid() + " " + json);
  }

  private static Optional<String> recorded(KvorumCluster cluster) {
    String prefix = cluster.getMetadata().getUid() + " ";
    return Optional.of(ClusterKeys.INITIAL_BOOTSTRAP.text(cluster))
        .filter(text -> text.startsWith(prefix))
        .map(text -> text.substring(prefix.length()));
  }
}
