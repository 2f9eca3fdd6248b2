package io.kvorum.operator.crd;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * The definitions in {@code crds/}, their copies in the chart and the reference page are made from the classes: they are what this test makes. After a change of a class
 * run it with {@code -Dkvorum.crds.write=true}, which writes them.
 */
class CrdsTest {
  private static final List<Path> FOLDERS = List.of(Path.of("../../crds"), Path.of("../../charts/kvorum/crds"));
  private static final Path REFERENCE = Path.of("../../docs/operator/reference.md");
  private static final Path INTERNAL_FIELDS = Path.of("../../docs/internals/operator-fields.md");
  private static final List<Class<? extends CustomResource<?, ?>>> KINDS = CrdGeneration.KINDS;

  @TempDir Path folder;

  @ParameterizedTest
  @FieldSource("KINDS")
  void theCheckedInDefinitionIsWhatTheClassSays(Class<? extends CustomResource<?, ?>> kind) throws IOException {
    String made = CrdGeneration.yaml(CrdGeneration.of(kind, folder));

    for (Path place : FOLDERS) {
      written(place.resolve(CustomResource.getCRDName(kind) + ".yaml"), made);
    }
    assertThat(Serialization.asJson(CrdGeneration.of(kind, folder)).length()).as("fits the annotation of a client-side apply, which holds JSON").isLessThan(200_000);
  }

  @ParameterizedTest
  @FieldSource("KINDS")
  void everyFieldExplainsItself(Class<? extends CustomResource<?, ?>> kind) throws IOException {
    List<String> silent = new ArrayList<>();
    fields("", schema(CrdGeneration.of(kind, folder)), (path, field) -> {
      if (field.getDescription() == null || field.getDescription().isBlank()) {
        silent.add(path);
      }
    });

    assertThat(silent).as("fields without a @JsonPropertyDescription").isEmpty();
  }

  /** A list is compared as a whole by whoever keeps objects in Git: what the API server adds to an entry is a difference for ever. */
  @ParameterizedTest
  @FieldSource("KINDS")
  void noEntryOfAListGetsADefault(Class<? extends CustomResource<?, ?>> kind) throws IOException {
    List<String> added = new ArrayList<>();
    fields("", schema(CrdGeneration.of(kind, folder)).getProperties().get("spec"), (path, field) -> {
      if (path.contains("[]") && field.getDefault() != null) {
        added.add(path);
      }
    });

    assertThat(added).isEmpty();
  }

  @Test
  void theReferenceHasEveryField() throws IOException {
    List<CustomResourceDefinition> definitions = new ArrayList<>();
    for (Class<? extends CustomResource<?, ?>> kind : KINDS) {
      definitions.add(CrdGeneration.of(kind, folder));
    }

    written(REFERENCE, ReferencePage.userFields(definitions));
    written(INTERNAL_FIELDS, ReferencePage.internalFields(definitions));
  }

  private static void written(Path file, String made) throws IOException {
    if (Boolean.getBoolean("kvorum.crds.write")) {
      Files.createDirectories(file.toAbsolutePath().getParent());
      Files.writeString(file, made);
    }
    assertThat(file).content().as("-Dkvorum.crds.write=true writes it").isEqualTo(made);
  }

  private static JSONSchemaProps schema(CustomResourceDefinition definition) {
    return definition.getSpec().getVersions().getFirst().getSchema().getOpenAPIV3Schema();
  }

  private static void fields(String path, JSONSchemaProps schema, BiConsumer<String, JSONSchemaProps> visit) {
    if (schema.getProperties() != null) {
      schema.getProperties().forEach((name, field) -> {
        visit.accept(path + "." + name, field);
        fields(path + "." + name, field, visit);
      });
    }
    if (schema.getItems() != null && schema.getItems().getSchema() != null) {
      fields(path + "[]", schema.getItems().getSchema(), visit);
    }
  }

  @Test
  void theRuleForExactlyOneTaskCountsEachType() throws IOException {
    String rule = schema(CrdGeneration.of(KvorumOperation.class, folder)).getProperties().get("spec").getXKubernetesValidations().stream()
        .filter(one -> one.getMessage().contains("exactly one task")).findFirst().orElseThrow().getRule();

    assertThat(KvorumOperationSpec.class.getRecordComponents()).filteredOn(field -> KvorumOperationSpec.Request.class.isAssignableFrom(field.getType()))
        .extracting(field -> "has(self." + field.getName() + ")").isNotEmpty().allMatch(rule::contains);
  }
}
