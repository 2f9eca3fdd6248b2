package io.kvorum.operator.fields;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Keeps a new field from being left out of the tests of changes. */
class FieldCoverageTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  @Test
  void everyFieldOfEveryCrdIsEdited() throws IOException {
    Set<String> missing = new TreeSet<>();
    FieldChanges.schemas()
        .forEach((kind, schema) ->
            FieldChanges.fields("", schema).stream()
                .filter(FieldChanges.Field::leaf)
                .forEach(field -> missing.add(kind + " " + field.path())));
    FieldChanges.all().forEach(change -> missing.remove(change.kind() + " " + change.field()));
    assertThat(missing)
        .as(
            """
            Give each of these fields two different values in one example of
            operator/core/src/test/resources/fields/examples.yaml. If a CEL rule rejects one of its edits,
            also run FieldChangesIT with -Dkvorum.fields.write=true, which updates rejected.txt.
            """)
        .isEmpty();
  }

  @Test
  void theOperatorCanReadTheExtremeValuesOfEveryField() throws Exception {
    for (var kind : FieldChanges.schemas().entrySet()) {
      Class<?> type = specType(kind.getKey());
      assertThatCode(() -> JSON.convertValue(extreme(kind.getValue()), type))
          .as("a field of %s needs a bound, such as @Max", kind.getKey())
          .doesNotThrowAnyException();
    }
  }

  private static Class<?> specType(String kind) throws ClassNotFoundException {
    return Class.forName("io.kvorum.operator.crd." + kind + "Spec");
  }

  /** Returns a value with the largest numbers and the shortest strings that the schema allows. */
  private static Object extreme(JsonNode schema) {
    if (schema.has("x-kubernetes-int-or-string") && schema.has("pattern")) {
      return "999999.999Ti";
    }
    return switch (schema.path("type").asText()) {
      case "object" ->
          schema.has("additionalProperties")
              ? Map.of("key", extreme(schema.get("additionalProperties")))
              : schema
                  .path("properties")
                  .propertyStream()
                  .collect(Collectors.toMap(Map.Entry::getKey, field -> extreme(field.getValue())));
      case "array" -> List.of(extreme(schema.get("items")));
      case "integer" -> schema.path("maximum").asLong(Long.MAX_VALUE);
      case "boolean" -> true;
      default -> schema.at("/enum/0").asText("x".repeat(schema.path("minLength").asInt()));
    };
  }
}
