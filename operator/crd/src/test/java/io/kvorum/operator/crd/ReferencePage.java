package io.kvorum.operator.crd;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Generates the two reference pages, which together have every field of every CRD. */
final class ReferencePage {
  private static final String USER_HEAD =
      """
      # API reference

      Look up a field of the operator's custom resources here, or with `kubectl explain`.
      KvorumMember and the operator's own state are in [Internal fields](../internals/operator-fields.md).
      """;
  private static final String INTERNAL_HEAD =
      """
      # Internal fields

      The [operator](operator.md) keeps its own state in these fields.
      The [API reference](../operator/reference.md) has all others.
      """;
  private static final String LEGEND =
      """

      A field without a type is an object if it has fields, and otherwise a string.
      `[]` stands for each item of a list. The page is generated from the CRDs in `crds/`.
      """;
  private static final Set<String> INTERNAL_CLUSTER_STATUS = Set.of("currentAction", "memory");

  private final boolean internal;
  private final StringBuilder text;

  /** A link to where each list of fields was printed, so that a repeated type appears once. */
  private final Map<List<Field>, String> printed = new HashMap<>();

  private record Field(
      String name, String type, String description, boolean list, List<Field> children) {}

  private ReferencePage(boolean internal, List<CustomResourceDefinition> definitions) {
    this.internal = internal;
    text = new StringBuilder(internal ? INTERNAL_HEAD : USER_HEAD).append(LEGEND);
    definitions.forEach(this::kind);
  }

  static String userFields(List<CustomResourceDefinition> definitions) {
    return new ReferencePage(false, definitions).text.toString();
  }

  static String internalFields(List<CustomResourceDefinition> definitions) {
    return new ReferencePage(true, definitions).text.toString();
  }

  private void kind(CustomResourceDefinition definition) {
    String kind = definition.getSpec().getNames().getKind();
    JSONSchemaProps schema =
        definition.getSpec().getVersions().getFirst().getSchema().getOpenAPIV3Schema();
    String sections = section(kind, "spec", schema) + section(kind, "status", schema);
    if (!sections.isEmpty()) {
      text.append("\n## " + kind + "\n\n" + schema.getDescription() + "\n" + sections);
    }
  }

  private String section(String kind, String part, JSONSchemaProps schema) {
    List<Field> fields =
        fields(part, schema.getProperties().get(part)).stream()
            .filter(field -> isInternal(kind, part, field) == internal)
            .toList();
    String head = "\n### " + kind + "." + part + (internal ? "\n\n" : "\n");
    return fields.isEmpty() ? "" : head + items(kind, part, "", fields);
  }

  private static boolean isInternal(String kind, String part, Field field) {
    boolean clusterStatus = kind.equals("KvorumCluster") && part.equals("status");
    return kind.equals("KvorumMember")
        || (clusterStatus && INTERNAL_CLUSTER_STATUS.contains(field.name()));
  }

  private String items(String kind, String part, String prefix, List<Field> fields) {
    StringBuilder items = new StringBuilder();
    for (Field field : fields) {
      String path = prefix + field.name();
      String name = kind + "." + part + "." + path;
      String link = "[`%s`](#%s)".formatted(name, anchor(internal ? kind : name));
      // A link would be no shorter than a single field.
      String earlier =
          field.children().size() > 1 ? printed.putIfAbsent(field.children(), link) : null;
      String description = field.description();
      String below = "";
      if (earlier == null) {
        below = items(kind, part, path + (field.list() ? "[]." : "."), field.children());
      } else {
        description += " It has the fields of " + earlier + ".";
      }
      if (internal) {
        items.append(
            "- `%s`%s: %s\n%s".formatted(path, field.type(), description, below.indent(2)));
      } else {
        // With the kind and the part in its heading, a field's anchor depends on no other field.
        String level = prefix.isEmpty() ? "####" : "#####";
        String body = (field.type() + " " + description).strip();
        items.append("\n%s `%s`\n\n%s\n%s".formatted(level, name, body, below));
      }
    }
    return items.toString();
  }

  /** Returns the anchor that GitHub and the site give to a heading with this name. */
  private static String anchor(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("\\W", "");
  }

  private static List<Field> fields(String path, JSONSchemaProps schema) {
    if (schema.getProperties() == null) {
      return List.of();
    }
    List<Field> fields = new ArrayList<>();
    for (Map.Entry<String, JSONSchemaProps> property : schema.getProperties().entrySet()) {
      String name = property.getKey();
      JSONSchemaProps field = property.getValue();
      // The fields of Kubernetes' own types are documented upstream.
      if (CrdGeneration.explainedBy(path + "." + name) == null) {
        boolean required = schema.getRequired() != null && schema.getRequired().contains(name);
        boolean list = field.getItems() != null;
        List<Field> children =
            fields(path + "." + name, list ? field.getItems().getSchema() : field);
        String type = label(type(field), !children.isEmpty(), required);
        fields.add(new Field(name, type, field.getDescription(), list, children));
      }
    }
    return List.copyOf(fields);
  }

  /** Returns what follows a field's name, without the types that the legend implies. */
  private static String label(String type, boolean hasChildren, boolean required) {
    if (type.equals("string") || (type.equals("object") && hasChildren)) {
      return required ? " (required)" : "";
    }
    return " (" + type + (required ? ", required)" : ")");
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
