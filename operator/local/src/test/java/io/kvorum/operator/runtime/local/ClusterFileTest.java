package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.TlsSpec;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a file may ask for on this machine, and the reason when it may not. */
class ClusterFileTest {
  private static final String PLAIN = "tls: {client: {mode: Disabled}, peer: {mode: Disabled}}";

  @TempDir Path folder;

  private KvorumClusterSpec read(String lines, KvorumClusterSpec before) throws IOException, ClusterFile.RefusedException {
    Path launcher = folder.resolve("launcher");
    if (!Files.exists(launcher)) {
      assertThat(Files.createFile(launcher).toFile().setExecutable(true)).isTrue();
    }
    Path file = folder.resolve("cluster.yaml");
    Files.writeString(file, "metadata: {name: c}\nspec:\n  version: 1.0.0\n  storage: {size: 1Gi}\n  " + lines + "\n");
    return ClusterFile.read(file, before, new Builds(Map.of("1.0.0", launcher))).getSpec();
  }

  @Test
  void tlsIsManagedUnlessTheFileSaysOtherwise() throws Exception {
    assertThat(read("replicas: 1", null).tls().client().mode()).isEqualTo(TlsSpec.Mode.MANAGED);
    assertThat(read("auth: {enabled: true}", null).wantsAuth()).isTrue();
    assertThat(read(PLAIN, null).tls().peer().on()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', value = {
    "tls: {client: {mode: Secret, secretRef: s}} | kvorum up issues its own certificates",
    "tls: {peer: {mode: CertManager, issuerRef: {name: i}}} | kvorum up issues its own certificates",
    "{tls: {client: {mode: Disabled}}, auth: {enabled: true}} | auth needs TLS for clients",
    "auth: {enabled: true, rootCredentialsSecretRef: s} | rootCredentialsSecretRef works only on Kubernetes",
    "replicas: 2 | spec.replicas must be 1, 3, 5 or 7", "deletion: {finalBackup: true} | spec.deletion.finalBackup work only on Kubernetes"
  })
  void whatThisMachineCannotDoIsRefusedWithTheReason(String lines, String reason) {
    String fields = lines.startsWith("{") ? lines.substring(1, lines.length() - 1).replace("}}, ", "}}\n  ") : lines;
    assertThatThrownBy(() -> read(fields, null)).isInstanceOf(ClusterFile.RefusedException.class).hasMessageContaining(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"shop.eu", "1shop", "Shop", "a/b", "../x", "a,b", "shop-", "", "a23456789012345678901234567890123456789012"})
  void aNameThatNoClusterOnKubernetesMayHaveIsRefused(String name) {
    KvorumCluster cluster = ClusterFile.defaults(1, "1.0.0");
    cluster.getMetadata().setName(name);
    assertThatThrownBy(() -> ClusterFile.checkName(cluster)).hasMessageContaining("metadata.name must be 1 to 40 lowercase letters").hasMessageEndingWith("not \"" + name + "\"");
  }

  @Test
  void filesAreReadAsEditorsSaveThem() throws Exception {
    String text = "metadata: {name: c}\r\nspec:\r\n  version: 1.0.0\r\n  storage: {size: 1Gi}\r\n  # Größe\r\n";
    Path launcher = Files.createFile(folder.resolve("launcher"));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    Builds builds = new Builds(Map.of("1.0.0", launcher));
    Path file = folder.resolve("cluster.yaml");
    for (Charset encoding : new Charset[] {StandardCharsets.UTF_8, StandardCharsets.UTF_16LE}) {
      Files.write(file, ("\uFEFF" + text).getBytes(encoding));
      assertThat(ClusterFile.read(file, null, builds).getSpec().version()).isEqualTo("1.0.0");
    }
    Files.write(file, text.getBytes(StandardCharsets.ISO_8859_1));
    assertThatThrownBy(() -> ClusterFile.read(file, null, builds)).hasMessage("cluster.yaml: the file is not UTF-8 text; save it as UTF-8");
  }

  @Test
  void tlsStaysAsItBegan() throws Exception {
    KvorumClusterSpec plain = read(PLAIN, null);
    assertThatThrownBy(() -> read("replicas: 3", plain)).hasMessageContaining("TLS cannot be enabled or disabled after the cluster is created");
    KvorumClusterSpec secured = read("replicas: 3", null);
    assertThatThrownBy(() -> read(PLAIN, secured)).hasMessageContaining("TLS cannot be enabled or disabled after the cluster is created");
    assertThat(read("tls: {client: {clientAuth: Required}}", secured).tls().client().clientAuth()).isEqualTo(TlsSpec.ClientAuth.REQUIRED);
    assertThat(ClusterFile.changes(plain, secured)).hasSize(1);
  }
}
