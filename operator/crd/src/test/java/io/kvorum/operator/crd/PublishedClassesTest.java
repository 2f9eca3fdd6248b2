package io.kvorum.operator.crd;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** The library's classes still work with the resources that the operator reads and writes. */
class PublishedClassesTest {
  private static final String RELEASED_FIELDS =
      """
      spec:
        version: 0.4.0
        storage: {size: 1Gi}
        services: {client: {type: NodePort}, external: {type: LoadBalancer}}
        backup: {destination: {s3: {bucket: safe}}, delta: {}}
        bootstrap:
          recovery: {location: "gs://safe", source: {gcs: {bucket: safe}}}
          etcdSnapshot: {location: "pvc://v/a", source: {pvc: {claimName: v}}}
      """;

  private final KubernetesSerialization serialization = new KubernetesSerialization();

  private JsonNode readAndWrite(String yaml, Class<?> type) {
    return serialization.convertValue(serialization.unmarshal(yaml, type), JsonNode.class);
  }

  @Test
  void theOperatorWritesNoNewFieldThatTheUserHasNotSet() {
    assertThat(readAndWrite(RELEASED_FIELDS, KvorumCluster.class))
        .isEqualTo(readAndWrite(RELEASED_FIELDS, io.kvorum.operator.api.KvorumCluster.class));
    String backup = "spec: {clusterRef: c}\nstatus: {destination: {gcs: {bucket: safe}}}";
    assertThat(readAndWrite(backup, KvorumBackup.class))
        .isEqualTo(readAndWrite(backup, io.kvorum.operator.api.KvorumBackup.class));
  }

  @Test
  void theLibrarySkipsTheFieldsThatItDoesNotKnow() {
    String withNewFields =
        RELEASED_FIELDS
            .replace("type: LoadBalancer", "type: LoadBalancer, ipFamilies: [IPv6]")
            .replace("s3: {", "azure: {account: shop, container: safe}, s3: {kmsKeyID: k, ")
            .replace(
                "size: 1Gi}",
                "size: 1Gi, volumeAttributesClassName: a}\n"
                    + "  tls: {caOverlap: 1h}\n"
                    + "  podTemplate: {schedulerName: a}\n"
                    + "  spread: {require: Zone}")
            .replace("gcs: {", "gcs: {endpoint: 'https://private.example', ")
            .replace("recovery: {", "recovery: {asOf: '2026-01-02T03:04:05Z', ");

    assertThat(readAndWrite(withNewFields, KvorumCluster.class).toString())
        .contains(List.of("ipFamilies", "azure", "kmsKeyID", "private.example", "asOf"));
    assertThat(readAndWrite(withNewFields, io.kvorum.operator.api.KvorumCluster.class))
        .isEqualTo(readAndWrite(RELEASED_FIELDS, io.kvorum.operator.api.KvorumCluster.class));
  }

  @Test
  void theLibraryReadsTheReadmesExample() throws Exception {
    String example =
        Files.readString(Path.of("../../README.md")).split("```yaml\n")[1].split("```")[0];
    List<String> own =
        Stream.of(example.split("---\n"))
            .filter(one -> one.contains("kvorum.io/v1alpha1"))
            .toList();

    assertThat(own).hasSize(2).first().asString().contains("extendedStatus: true");
    for (String yaml : own) {
      String kind = serialization.unmarshal(yaml, JsonNode.class).get("kind").asText();
      assertThat(readAndWrite(yaml, published(kind)).get("spec")).isNotEmpty();
    }
  }

  private static Class<?> published(String kind) throws ClassNotFoundException {
    return Class.forName("io.kvorum.operator.api." + kind);
  }

  /**
   * Each status has all fields of today's CRD and one of a later release, with each fixed value.
   */
  @ParameterizedTest
  @FieldSource("io.kvorum.operator.crd.CrdGeneration#KINDS")
  void theLibraryReadsEveryStatus(Class<?> kind) throws Exception {
    Path crd = Path.of("../../crds", CustomResource.getCRDName(kind) + ".yaml");
    JsonNode schema =
        serialization
            .unmarshal(Files.readString(crd), JsonNode.class)
            .at("/spec/versions/0/schema/openAPIV3Schema/properties/status");

    for (int choice = 0; choice < 20; choice++) {
      String json = serialization.asJson(Map.of("status", sample(schema, choice)));
      assertThat(readAndWrite(json, published(kind.getSimpleName())).get("status")).isNotEmpty();
    }
  }

  private static Object sample(JsonNode schema, int choice) {
    if (schema.has("enum")) {
      return schema.get("enum").get(choice % schema.get("enum").size());
    }
    Map<String, Object> fields = new HashMap<>();
    schema
        .path("properties")
        .properties()
        .forEach(field -> fields.put(field.getKey(), sample(field.getValue(), choice)));
    if (!fields.isEmpty()) {
      fields.put("ofALaterRelease", 1);
    }
    return switch (schema.path("type").asText()) {
      case "object" -> fields;
      case "array" -> List.of(sample(schema.get("items"), choice));
      case "boolean" -> true;
      case "integer", "number" -> 1;
      default -> "1";
    };
  }

  @Test
  void extendedStatusGatesNoFurtherField() throws IOException {
    Pattern gated =
        Pattern.compile("(?m)^#### `[\\w.]+[.](\\w+)`\n\n.*needs? .*spec[.]extendedStatus");
    String reference = Files.readString(Path.of("../../docs/operator/reference.md"));

    assertThat(gated.matcher(reference).results().map(found -> found.group(1)))
        .containsExactly(
            "featureLevel",
            "operator",
            "progress",
            "serviceAccountName",
            "conditions",
            "conditions");
  }
}
