package example;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.kvorum.v1alpha1.KvorumCluster;
import io.kvorum.v1alpha1.KvorumClusterBuilder;

/** Creates the cluster demo in the current namespace, and scales it to five members. */
public final class CreateCluster {
  private CreateCluster() {}

  /** Takes the version of Kvorum as its argument. */
  public static void main(String[] arguments) {
    try (KubernetesClient client = new KubernetesClientBuilder().build()) {
      run(client, arguments[0]);
    }
  }

  static void run(KubernetesClient client, String version) {
    KvorumCluster cluster =
        new KvorumClusterBuilder()
            .withNewMetadata()
            .withName("demo")
            .endMetadata()
            .withNewSpec()
            .withVersion(version)
            .withNewStorage()
            .withNewSize("1Gi")
            .endStorage()
            .endSpec()
            .build();
    client.resource(cluster).create();
    client.resource(cluster).edit(it -> it.edit().editSpec().withReplicas(5L).endSpec().build());
  }
}
