package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProxyTest {
  private static final String KUBECONFIG =
      """
      apiVersion: v1
      kind: Config
      current-context: c
      clusters: [{name: k, cluster: {server: "https://api.example:6443", proxy-url: "http://proxy.example:3128"}}]
      users: [{name: u, user: {token: t}}]
      contexts: [{name: c, context: {cluster: k, user: u}}]
      """;

  @Test
  void theKubeconfigsProxyLeadsToAnEncryptedApiServer() {
    Config config = Config.fromKubeconfig(KUBECONFIG);

    KubernetesObjects.proxy(config, Map.of());

    assertThat(config.getHttpsProxy()).isEqualTo("http://proxy.example:3128");
  }

  @Test
  void aProxyForPlainAddressesStaysOne() {
    Config config = Config.fromKubeconfig(KUBECONFIG);
    config.setHttpsProxy(null);

    KubernetesObjects.proxy(config, Map.of("HTTP_PROXY", "http://proxy.example:3128"));

    assertThat(config.getHttpsProxy()).isNull();
  }
}
