package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.client.utils.Serialization;
import org.junit.jupiter.api.Test;

class CrdInstallerTest {
  private static boolean isEstablishedWith(String conditions) {
    return CrdInstaller.established(
        Serialization.unmarshal(
            "{\"status\": {\"conditions\": " + conditions + "}}", CustomResourceDefinition.class));
  }

  @Test
  void aNewCrdWhoseConditionsAreNullIsNotEstablishedYet() {
    assertThat(isEstablishedWith("null")).isFalse();
    assertThat(isEstablishedWith("[{\"type\": \"Established\", \"status\": \"True\"}]")).isTrue();
  }
}
