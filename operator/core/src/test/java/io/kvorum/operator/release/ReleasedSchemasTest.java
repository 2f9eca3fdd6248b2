package io.kvorum.operator.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the CRDs with the released ones. ReleasedResourcesIT covers the CEL rules. */
class ReleasedSchemasTest {
  private static final String SCHEMA = "/spec/versions/0/schema/openAPIV3Schema";

  @ParameterizedTest
  @MethodSource("io.kvorum.operator.release.Release#all")
  void noFieldIsRemovedNarrowedOrGivenAnotherDefault(Release release) throws IOException {
    List<String> differences = new ArrayList<>();
    for (JsonNode crd : release.crds()) {
      compare(
          crd.at("/spec/names/kind").asText(),
          crd.at(SCHEMA),
          Release.current(crd).at(SCHEMA),
          differences);
    }
    if (release.version().equals("0.1.0")) {
      // Release 0.2.0 added patterns for labels and destinations. Its own row finds later ones.
      differences.removeIf(difference -> difference.contains(" pattern="));
    }
    assertThat(differences).isEmpty();
  }

  private static void compare(
      String path, JsonNode released, JsonNode current, List<String> differences) {
    if (current.isMissingNode()) {
      differences.add(path + " is gone");
      return;
    }
    boolean widened =
        released.path("type").asText().equals("integer")
            && current.has("x-kubernetes-int-or-string");
    current.properties().stream()
        // The default of a status says that the operator has not written one.
        .filter(keyword -> !(path.matches("\\w+[.]status") && keyword.getKey().equals("default")))
        // A pattern does not apply to the numbers that the release accepted.
        .filter(keyword -> !(widened && keyword.getKey().equals("pattern")))
        .filter(keyword ->
            narrows(
                keyword.getKey(),
                released.path(keyword.getKey()),
                keyword.getValue(),
                current.has("x-kubernetes-int-or-string")))
        .forEach(keyword -> differences.add(path + " " + keyword));
    for (var field : released.path("properties").properties()) {
      compare(
          path + "." + field.getKey(),
          field.getValue(),
          current.path("properties").path(field.getKey()),
          differences);
    }
    for (String elements : List.of("items", "additionalProperties")) {
      if (released.has(elements)) {
        compare(path + "[]", released.get(elements), current.path(elements), differences);
      }
    }
  }

  private static boolean narrows(
      String keyword, JsonNode released, JsonNode current, boolean quantity) {
    boolean added = released.isMissingNode();
    if (added
        && (Math.abs(current.asLong()) >= Integer.MAX_VALUE
            || (keyword.equals("minLength") && quantity))) {
      // No release could deserialize a larger Integer or an empty quantity.
      return false;
    }
    return switch (keyword) {
      case "type", "default" -> !current.equals(released);
      case "pattern" -> added;
      case "maximum", "maxLength", "maxItems", "maxProperties" ->
          added || current.asDouble() < released.asDouble();
      case "minimum", "minLength", "minItems", "minProperties" ->
          added || current.asDouble() > released.asDouble();
      case "enum" -> added || !containsAll(current, released);
      case "required" -> !containsAll(released, current);
      default -> false;
    };
  }

  private static boolean containsAll(JsonNode list, JsonNode others) {
    return list.valueStream().toList().containsAll(others.valueStream().toList());
  }
}
