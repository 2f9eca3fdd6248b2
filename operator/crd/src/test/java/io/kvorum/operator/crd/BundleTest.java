package io.kvorum.operator.crd;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** {@code kubectl delete -f} of a file with a kind in it deletes every object of that kind: the operator can go while its clusters stay. */
class BundleTest {
  @Test
  void deletingTheBundleDeletesNoKind() throws IOException {
    assertThat(Files.readString(Path.of("../../charts/bundle.yaml"))).contains("kind: Deployment").doesNotContain("CustomResourceDefinition");
  }

  @Test
  void deletingTheBundleDeletesNoNamespaceAndNoPvc() throws IOException {
    assertThat(Files.readAllLines(Path.of("../../charts/bundle.yaml"))).doesNotContain("kind: Namespace", "kind: PersistentVolumeClaim");
  }
}
