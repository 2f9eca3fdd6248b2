package io.kvorum.operator.api;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import java.util.List;
import java.util.stream.Collectors;

/** Generates the reference page with every field of every CRD. */
final class ReferencePage {
  private static final String HEAD =
      """
      # API reference

      This page lists every field of the operator's custom resources. `kubectl explain` shows the same descriptions.

      `[]` stands for each item of a list. The page is generated from the CRDs in `crds/`.
      """;

  private final StringBuilder text = new StringBuilder(HEAD);

  private ReferencePage() {}

  static String of(List<CustomResourceDefinition> definitions) {
    ReferencePage page = new ReferencePage();
    definitions.forEach(page::kind);
    return page.text.toString();
  }

  private void kind(CustomResourceDefinition definition) {
    JSONSchemaProps schema =
        definition.getSpec().getVersions().getFirst().getSchema().getOpenAPIV3Schema();
    text.append("\n## ")
        .append(definition.getSpec().getNames().getKind())
        .append("\n\n")
        .append(schema.getDescription())
        .append('\n');
    for (String part : List.of("spec", "status")) {
      text.append("\n| Field of `")
          .append(part)
          .append("` | Type | Description |\n|---|---|---|\n");
      fields("", part, schema.getProperties().get(part));
    }
  }

  private void fields(String path, String explained, JSONSchemaProps schema) {
    if (schema.getProperties() == null) {
      return;
    }
    schema
        .getProperties()
        .forEach(
            (name, field) -> {
              // The fields of Kubernetes' own types are documented upstream.
              if (CrdGeneration.explainedBy(explained + "." + name) == null) {
                boolean required =
                    schema.getRequired() != null && schema.getRequired().contains(name);
                text.append("| `")
                    .append(path)
                    .append(name)
                    .append("` | ")
                    .append(type(field))
                    .append(required ? ", required" : "")
                    .append(" | ")
                    .append(field.getDescription().replace("|", "\\|"))
                    .append(" |\n");
                fields(path + name + ".", explained + "." + name, field);
                if (field.getItems() != null) {
                  fields(path + name + "[].", explained + "." + name, field.getItems().getSchema());
                }
              }
            });
  }

  private static String type(JSONSchemaProps field) {
    if (Boolean.TRUE.equals(field.getXKubernetesIntOrString())) {
      return "quantity";
    }
    if (field.getEnum() != null && !field.getEnum().isEmpty()) {
      return field.getEnum().stream()
          .map(value -> "`" + value.asText() + "`")
          .collect(Collectors.joining(", "));
    }
    if (field.getItems() != null) {
      return "list";
    }
    return field.getAdditionalProperties() == null ? field.getType() : "map";
  }
}
