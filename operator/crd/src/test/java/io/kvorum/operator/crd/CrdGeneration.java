package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crdv2.generator.CRDGenerator;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceColumnDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceConversionBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersion;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Generates a CRD from its class in the form that the API server stores, so that a diff finds no
 * difference.
 */
final class CrdGeneration {
  /** All custom resources, in the order of the reference page. */
  static final List<Class<? extends CustomResource<?, ?>>> KINDS =
      List.of(
          KvorumCluster.class,
          KvorumUser.class,
          KvorumBackup.class,
          KvorumBackupSchedule.class,
          KvorumOperation.class,
          KvorumMember.class);

  /** Maps the fields that have Kubernetes' own types to their upstream documentation. */
  private static final Map<String, String> KUBERNETES =
      Map.of(
          "spec.resources", "pod.spec.containers.resources",
          "spec.backup.resources", "pod.spec.containers.resources",
          "spec.podTemplate.affinity", "pod.spec.affinity",
          "spec.networkPolicy.clients", "networkpolicy.spec.ingress.from",
          "spec.networkPolicy.metrics", "networkpolicy.spec.ingress.from",
          "spec.podTemplate.tolerations", "pod.spec.tolerations",
          "spec.podTemplate.topologySpreadConstraints", "pod.spec.topologySpreadConstraints",
          "spec.podTemplate.securityContext", "pod.spec.securityContext",
          "spec.podTemplate.extraEnv", "pod.spec.containers.env");

  /** The fields that are read into an Integer and have no maximum of their own. */
  private static final Set<String> INT32 =
      Set.of(
          "replicas",
          "weight",
          "maxSkew",
          "minDomains",
          "maxLagSeconds",
          "ordinal",
          "deadlineSeconds",
          "ttlSecondsAfterFinished");

  /** Lets the generator see the records behind the serializer of unknown fields. */
  interface PlainParts {
    @JsonSerialize
    Object getSpec();

    @JsonSerialize
    Object getStatus();
  }

  private CrdGeneration() {}

  /**
   * Generates one CRD.
   *
   * @param folder a directory for the generator's temporary files
   */
  static CustomResourceDefinition of(Class<? extends CustomResource<?, ?>> kind, Path folder)
      throws IOException {
    ObjectMapper mapper = new ObjectMapper().addMixIn(KvorumResource.class, PlainParts.class);
    new CRDGenerator()
        .withObjectMapper(mapper, new KubernetesSerialization(mapper, false))
        .customResourceClasses(kind)
        .forCRDVersions("v1")
        .inOutputDir(folder.toFile())
        .detailedGenerate();
    CustomResourceDefinition definition =
        Serialization.unmarshal(
            Files.readString(folder.resolve(CustomResource.getCRDName(kind) + "-v1.yml")),
            CustomResourceDefinition.class);
    definition.getSpec().getNames().setListKind(definition.getSpec().getNames().getKind() + "List");
    definition
        .getSpec()
        .setConversion(new CustomResourceConversionBuilder().withStrategy("None").build());
    CustomResourceDefinitionVersion version = definition.getSpec().getVersions().getFirst();
    List<String> order =
        Arrays.stream(kind.getAnnotationsByType(AdditionalPrinterColumn.class))
            .map(AdditionalPrinterColumn::name)
            .toList();
    version
        .getAdditionalPrinterColumns()
        .sort(
            Comparator.comparingInt(
                (CustomResourceColumnDefinition column) -> order.indexOf(column.getName())));
    version.getAdditionalPrinterColumns().stream()
        .filter(column -> column.getPriority() == 0)
        .forEach(column -> column.setPriority(null));
    JSONSchemaProps schema = version.getSchema().getOpenAPIV3Schema();
    schema.setDescription(kind.getAnnotation(JsonClassDescription.class).value());
    schema.getProperties().get("spec").setDescription("The desired state.");
    schema
        .getProperties()
        .get("status")
        .setDescription("The observed state. Only the operator writes it.");
    if (kind == KvorumUser.class) {
      schema.setRequired(List.of("spec"));
    }
    ChangeRules.addCommon(schema);
    if (kind == KvorumCluster.class) {
      ChangeRules.addToCluster(schema);
    }
    finish("", schema);
    merged(schema.getProperties().get("status"));
    if (kind != KvorumMember.class) {
      notObservedYet(schema.getProperties().get("status"), kind);
    }
    return definition;
  }

  /** Returns the YAML, with numbers formatted as the API server does, and strings on one line. */
  @SuppressWarnings("deprecation")
  static String yaml(CustomResourceDefinition definition) {
    return Serialization.asYaml(
            whole(Serialization.jsonMapper().convertValue(definition, Object.class)))
        .replaceAll("\\\\\n *(\\\\(?= ))?", "");
  }

  /** Returns the upstream documentation of a field, or null for one of Kvorum's own. */
  static String explainedBy(String path) {
    return KUBERNETES.entrySet().stream()
        .filter(entry -> path.startsWith(entry.getKey() + "."))
        .map(entry -> entry.getValue() + path.substring(entry.getKey().length()))
        .findFirst()
        .orElse(null);
  }

  /**
   * Removes duplicate rules, and adds defaults to descriptions because kubectl explain omits them.
   */
  private static void finish(String path, JSONSchemaProps schema) {
    if (path.startsWith("spec.")) {
      limitToReadable(path.substring(path.lastIndexOf('.') + 1), schema);
    }
    // The generator lists the constants' Java names, whatever their naming strategy is.
    if (schema.getEnum().stream().allMatch(value -> value.asText().matches("[A-Z_]+"))) {
      schema.setEnum(
          schema.getEnum().stream()
              .map(value ->
                  EnumNamingStrategies.UPPER_CAMEL_CASE.convertEnumToExternalName(value.asText()))
              .sorted()
              .<JsonNode>map(TextNode::valueOf)
              .toList());
    }
    if (schema.getXKubernetesValidations() != null) {
      schema.setXKubernetesValidations(
          schema.getXKubernetesValidations().stream().distinct().toList());
    }
    if (schema.getDescription() == null && explainedBy(path) != null) {
      // Whole paths into the many label selectors would make the CRD too large.
      schema.setDescription(
          "See kubectl explain " + explainedBy(path).replaceFirst("(?<=Selector)[.]match.*", ""));
    }
    if (schema.getDescription() != null
        && schema.getDefault() != null
        && schema.getDefault().isValueNode()) {
      schema.setDescription(
          schema.getDescription() + " Default: " + schema.getDefault().asText() + ".");
    }
    if (schema.getProperties() != null) {
      schema
          .getProperties()
          .forEach((name, property) -> finish(path.isEmpty() ? name : path + "." + name, property));
    }
    if (schema.getItems() != null && schema.getItems().getSchema() != null) {
      finish(path, schema.getItems().getSchema());
    }
  }

  /** One resource that the operator cannot deserialize would stop its informer for all others. */
  private static void limitToReadable(String name, JSONSchemaProps schema) {
    if (INT32.contains(name)) {
      schema.setMaximum((double) Integer.MAX_VALUE);
      schema.setMinimum(
          Objects.requireNonNullElse(schema.getMinimum(), (double) Integer.MIN_VALUE));
    }
    if (Boolean.TRUE.equals(schema.getXKubernetesIntOrString())) {
      schema.setMinLength(1L);
    }
    if (schema.getAdditionalProperties() != null) {
      limitToReadable("", schema.getAdditionalProperties().getSchema());
    }
  }

  /** kstatus takes a resource without a status for ready. Only the operator creates members. */
  private static void notObservedYet(JSONSchemaProps status, Class<?> kind) {
    ObjectNode initial = JsonNodeFactory.instance.objectNode();
    if (kind == KvorumCluster.class || kind == KvorumUser.class) {
      // Programs rely on these statuses having conditions.
      initial.putArray("conditions");
    }
    initial.put("observedGeneration", -1);
    if (status.getProperties().containsKey("phase")) {
      initial.put("phase", "Pending");
    }
    status.setDefault(initial);
  }

  /** Marks the lists that are merged by a key. */
  private static void merged(JSONSchemaProps status) {
    Map.of("conditions", "type", "members", "name")
        .forEach((list, key) -> {
          JSONSchemaProps items = status.getProperties().get(list);
          if (items != null) {
            items.setXKubernetesListType("map");
            items.setXKubernetesListMapKeys(List.of(key));
          }
        });
  }

  private static Object whole(Object value) {
    return switch (value) {
      case Map<?, ?> map -> {
        Map<Object, Object> copy = new LinkedHashMap<>();
        map.forEach((key, one) -> copy.put(key, whole(one)));
        yield copy;
      }
      case List<?> list -> list.stream().map(CrdGeneration::whole).toList();
      case Double number when number == Math.rint(number) -> number.longValue();
      case null, default -> value;
    };
  }
}
