package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import org.junit.jupiter.api.Test;

/** A listing by label does not prove that a Secret is absent. */
class UnlabelledSecretsIT extends ApiServerFixture {
  @Test
  void aCaThatHasLostItsLabelsIsNotOverwritten() {
    pass();
    String before = fingerprint("kv-client-ca");
    client
        .secrets()
        .inNamespace(namespace)
        .withName("kv-client-ca")
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"metadata\": {\"labels\": null}}");
    pass();
    assertThat(fingerprint("kv-client-ca")).isEqualTo(before);
  }
}
