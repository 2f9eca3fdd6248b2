package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaPropsBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.manual.Manual;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the CRDs and the examples on a real API server. */
class CrdsIT extends ApiServerFixture {
  private static final ObjectMapper JSON =
      new ObjectMapper().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);
  private static final String NAME = "kvorumoperations.kvorum.io";

  @AfterEach
  void asBefore() {
    client.resource(CrdInstaller.bundled(KvorumOperation.class)).forceConflicts().serverSideApply();
  }

  /** Argo CD and {@code kubectl diff} compare the file with the stored object. */
  @Test
  void theApiServerKeepsTheDefinitionsAsTheyAreInTheFiles() throws IOException {
    for (Path file : files("../../crds")) {
      GenericKubernetesResource wanted =
          Serialization.unmarshal(Files.readString(file), GenericKubernetesResource.class);
      GenericKubernetesResource kept =
          client
              .genericKubernetesResources("apiextensions.k8s.io/v1", "CustomResourceDefinition")
              .withName(wanted.getMetadata().getName())
              .get();

      assertThat(text(kept.get("spec"))).as(file.toString()).isEqualTo(text(wanted.get("spec")));
    }
  }

  @Test
  void anOperatorReplacesADefinitionOfBeforeAndLeavesANewerOneAlone() {
    CustomResourceDefinition bundled = CrdInstaller.bundled(KvorumOperation.class);
    CustomResourceDefinition older = CrdInstaller.bundled(KvorumOperation.class);
    spec(older).getProperties().remove("verifyBackup");
    spec(older).setXKubernetesValidations(List.of());
    client.resource(older).fieldManager("helm").forceConflicts().serverSideApply();

    CrdInstaller.update(client);

    assertThat(present().getSpec()).isEqualTo(bundled.getSpec());
    String version = present().getMetadata().getResourceVersion();
    CrdInstaller.update(client);
    assertThat(present().getMetadata().getResourceVersion()).as("nothing to do").isEqualTo(version);

    CustomResourceDefinition newer = CrdInstaller.bundled(KvorumOperation.class);
    spec(newer)
        .getProperties()
        .put("later", new JSONSchemaPropsBuilder().withType("string").build());
    client.resource(newer).fieldManager("helm").forceConflicts().serverSideApply();
    CrdInstaller.update(client);
    assertThat(spec(present()).getProperties()).containsKey("later");
  }

  @Test
  void theApiServerTakesEveryExample() throws IOException {
    List<String> taken = new ArrayList<>();
    for (Path file : files("../../charts/examples")) {
      for (HasMetadata object : client.load(Files.newInputStream(file)).items()) {
        if (object.getApiVersion().startsWith("kvorum.io/")) {
          client.resource(object).inNamespace(namespace).dryRun().serverSideApply();
          taken.add(file.getFileName() + ": " + object.getKind());
        }
      }
    }

    assertThat(taken)
        .containsExactlyInAnyOrder(
            "laptop.yaml: KvorumCluster",
            "three-zones.yaml: KvorumCluster",
            "cert-manager.yaml: KvorumCluster",
            "backup-s3.yaml: KvorumCluster",
            "backup-s3.yaml: KvorumBackupSchedule");
  }

  /** Only the API server can evaluate the CEL rules. */
  @Test
  void theApiServerTakesEveryObjectOfTheManual() throws IOException {
    int taken = 0;
    for (Manual.Example example : Manual.examples()) {
      if (example.ours()) {
        GenericKubernetesResource object =
            Serialization.unmarshal(example.object().toString(), GenericKubernetesResource.class);
        client.resource(object).inNamespace(namespace).dryRun().serverSideApply();
        taken++;
      }
    }

    assertThat(taken).isPositive();
  }

  private static CustomResourceDefinition present() {
    return client.apiextensions().v1().customResourceDefinitions().withName(NAME).get();
  }

  private static JSONSchemaProps spec(CustomResourceDefinition definition) {
    return definition
        .getSpec()
        .getVersions()
        .getFirst()
        .getSchema()
        .getOpenAPIV3Schema()
        .getProperties()
        .get("spec");
  }

  private static List<Path> files(String folder) throws IOException {
    try (Stream<Path> files = Files.list(Path.of(folder))) {
      return files.filter(file -> file.toString().endsWith(".yaml")).sorted().toList();
    }
  }

  private static String text(Object value) throws JsonProcessingException {
    return JSON.writerWithDefaultPrettyPrinter()
        .writeValueAsString(JSON.convertValue(value, Map.class));
  }
}
