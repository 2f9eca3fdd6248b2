package io.kvorum.operator.crd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

class UnknownFieldsTest {
  private final KubernetesSerialization json = new KubernetesSerialization();

  @ParameterizedTest
  @FieldSource("io.kvorum.operator.crd.CrdGeneration#KINDS")
  void aNewFieldInEveryObjectAndANewValueOfEveryEnumSurvive(
      Class<? extends KvorumResource<?, ?>> kind) throws IOException {
    String crd = Files.readString(Path.of("../../crds", CustomResource.getCRDName(kind) + ".yaml"));
    JsonNode schema =
        json.unmarshal(crd, JsonNode.class)
            .at("/spec/versions/0/schema/openAPIV3Schema/properties");
    JsonNode stored =
        tree(Map.of("spec", later(schema.get("spec")), "status", later(schema.get("status"))));

    KvorumResource<?, ?> read = json.unmarshal(stored.toString(), kind);

    assertThat(read.unknownFields())
        .contains("spec.later")
        .allMatch(path -> path.endsWith(".later"));
    assertThat(read.unknownValues()).isNotEmpty();
    JsonNode written = json.unmarshal(json.asYaml(json.clone(read)), JsonNode.class);
    assertThat(written.get("spec")).isEqualTo(stored.get("spec"));
    assertThat(written.get("status")).isEqualTo(stored.get("status"));
  }

  @Test
  void aChangedStatusKeepsUnknownFieldsWithTheirOwnItems() {
    KvorumCluster cluster =
        json.unmarshal(
            """
            status:
              later: {a: 1}
              phase: Later
              leader: {name: gone, later: 2}
              certificates: [{name: a, later: 3}, {name: b, later: 4}]
            """,
            KvorumCluster.class);
    var status =
        KvorumClusterStatusBuilder.builder()
            .phase(KvorumClusterStatus.Phase.RUNNING)
            .certificates(
                List.of(
                    new KvorumClusterStatus.Certificate("b", "soon"),
                    new KvorumClusterStatus.Certificate("c", "")));

    JsonNode written = tree(KvorumResource.withStatus(cluster, status.build())).get("status");

    assertThat(written.at("/later/a").asInt()).isOne();
    assertThat(written.get("phase").asText()).isEqualTo("Running");
    assertThat(written.has("leader")).isFalse();
    assertThat(written.get("certificates"))
        .containsExactly(
            tree(Map.of("name", "b", "notAfter", "soon", "later", 4)), tree(Map.of("name", "c")));
  }

  @Test
  void aValueOfTheWrongTypeIsNotSkipped() {
    assertThatThrownBy(() -> json.unmarshal("spec: {replicas: many}", KvorumCluster.class))
        .hasMessageContaining("replicas");
  }

  private JsonNode tree(Object value) {
    return json.convertValue(value, JsonNode.class);
  }

  private static Object later(JsonNode schema) {
    if (schema.has("properties")) {
      Map<String, Object> fields = new HashMap<>(Map.of("later", List.of(1)));
      schema.get("properties").forEachEntry((name, field) -> fields.put(name, later(field)));
      return fields;
    }
    return switch (schema.path("type").asText()) {
      case "object" -> Map.of();
      case "array" -> List.of(later(schema.get("items")), later(schema.get("items")));
      case "integer", "number" -> 1;
      case "boolean" -> true;
      default -> schema.has("enum") ? "Later" : "1";
    };
  }
}
