package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.cluster.state.InitialBootstrap;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import org.junit.jupiter.api.Test;

/** The API server accepts the values that people type. */
class EverydayValuesIT extends ApiServerFixture {
  private KvorumCluster patch(String spec) {
    return client
        .resources(KvorumCluster.class)
        .inNamespace(namespace)
        .withName("kv")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE), "{\"spec\": {" + spec.replace('\'', '"') + "}}");
  }

  private KvorumCluster writeClusterId() {
    return runtime.writeStatus(
        KvorumResource.withStatus(
            runtime.surroundings().cluster(),
            KvorumClusterStatusBuilder.builder().clusterID("c1").build()));
  }

  @Test
  void sizesAndDurationsMayHaveUnits() {
    patch("'autoCompaction': {'retention': '7d'}, 'healing': {'replaceAfter': '1d'}");
    assertThat(patch("'quotaBytes': '8Gi'").getSpec().quotaBytes()).isEqualTo(8L << 30);
    assertThat(patch("'quotaBytes': '1.5Gi'").getSpec().quotaBytes()).isEqualTo(3L << 29);
    writeClusterId();
    assertThat(
            client.raw("/apis/kvorum.io/v1alpha1/namespaces/" + namespace + "/kvorumclusters/kv"))
        .contains("\"quotaBytes\":\"1.5Gi\"");
    assertThat(patch("'quotaBytes': 8589934592").getSpec().quotaBytes()).isEqualTo(8L << 30);
    assertThatThrownBy(() -> patch("'quotaBytes': '1Mi'")).hasMessageContaining("at least 64Mi");
    assertThatThrownBy(() -> patch("'quotaBytes': '8GB'")).hasMessageContaining("quotaBytes");
  }

  @Test
  void bootstrapCanBeAddedAndRemovedOnceTheClusterHasStarted() {
    String recovery = "'bootstrap': {'recovery': {'location': 'pvc://backups/kv'}}";
    assertThatThrownBy(() -> patch(recovery)).hasMessageContaining("until the cluster has started");
    String hash = runtime.surroundings().facts().templateHash();
    writeClusterId();

    patch(recovery);
    KvorumCluster added = writeClusterId();
    assertThat(InitialBootstrap.of(added)).isEmpty();
    assertThat(added.getMetadata().getAnnotations().get(ClusterKeys.BOOTSTRAP_HASH.name()))
        .as("a cluster that is created from this manifest adopts the PVCs")
        .isNotEqualTo("none");
    assertThat(runtime.surroundings().facts().templateHash()).isEqualTo(hash);
    assertThat(patch("'bootstrap': null").getSpec().bootstrap()).isNull();
  }
}
