package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.operator.shared.grpc.StoreAccess.Login;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.objects.Secrets;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Whatever happens to the Secret with root's password, the operator keeps a way into the store. */
class RootSecretIT extends ApiServerFixture {

  private void secret(String name, String type, Map<String, String> data) {
    client
        .resource(
            new SecretBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(namespace)
                .endMetadata()
                .withType(type)
                .withStringData(data)
                .build())
        .create();
  }

  private Secret root() {
    return client.secrets().inNamespace(namespace).withName("kv-root").get();
  }

  @Test
  void aDeletedSecretIsMadeAgainAndTheFormerPasswordStaysAWayInUntilTheStoreHasTheNewOne() {
    pass();
    String first = runtime.unprovenRootPassword().orElseThrow();
    runtime.rootPasswordTaken(first);
    assertThat(runtime.unprovenRootPassword()).isEmpty();
    client.resource(root()).delete();

    runtime = runtime();
    pass();

    String second = text("kv-root", Secrets.PASSWORD);
    assertThat(second).isNotEmpty().isNotEqualTo(first);
    assertThat(runtime.unprovenRootPassword()).contains(second);
    assertThat(runtime.access().logins())
        .containsExactly(new Login("root", second), new Login("root", first));

    runtime.rootPasswordTaken(second);
    runtime = runtime();
    pass();
    assertThat(runtime.access().logins()).containsExactly(new Login("root", second));
    assertThat(runtime.unprovenRootPassword()).isEmpty();
  }

  @Test
  void aSecretThatSomebodyMadeIsUsedAsItIsWhateverItsType() {
    secret("kv-root", "Opaque", Map.of("password", "theirs"));
    String version = root().getMetadata().getResourceVersion();

    pass();
    pass();

    assertThat(root().getMetadata().getResourceVersion()).isEqualTo(version);
    assertThat(runtime.rootPassword()).isEqualTo("theirs");
    assertThat(runtime.surroundings().facts().missingSecrets()).isEmpty();
  }

  @Test
  void aSecretWithoutTheKeyIsMissedAndLeftAlone() {
    secret("kv-root", "Opaque", Map.of("PASSWORD", "theirs"));
    pass();
    assertThat(runtime.surroundings().facts().missingSecrets())
        .containsExactly("kv-root has no key password");
    assertThat(runtime.rootPassword()).as("nothing to switch authentication on with").isEmpty();
    assertThat(root().getData()).containsOnlyKeys("PASSWORD");

    secret("vault", "Opaque", Map.of("pass", "x"));
    apply("auth: {enabled: true, rootCredentialsSecretRef: vault}");
    assertThat(runtime.surroundings().facts().missingSecrets())
        .containsExactly("vault has no key password");
  }

  @Test
  void aClusterMayShareTheSecretOfAnother() {
    pass();
    client
        .resource(
            """
            apiVersion: kvorum.io/v1alpha1
            kind: KvorumCluster
            metadata: {name: second, namespace: %s}
            spec:
              version: 0.8.0
              storage: {size: 1Gi}
              auth: {enabled: true, rootCredentialsSecretRef: kv-root}
            """
                .formatted(namespace))
        .create();
    KubernetesRuntime second = runtime("second", "kvorum/kvorum");

    assertThat(second.surroundings().facts().missingSecrets()).isEmpty();
    assertThat(second.rootPassword()).isEqualTo(text("kv-root", Secrets.PASSWORD));
  }
}
