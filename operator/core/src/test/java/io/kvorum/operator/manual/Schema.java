package io.kvorum.operator.manual;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Validates a value against a CRD schema as the API server does, except for CEL rules. */
final class Schema {
  private final List<String> faults = new ArrayList<>();

  private Schema() {}

  /** Returns the violations with their field paths, or none for a valid value. */
  static List<String> faults(JsonNode schema, JsonNode value, String path) {
    Schema check = new Schema();
    check.value(schema, value, path);
    return List.copyOf(check.faults);
  }

  private void value(JsonNode schema, JsonNode value, String path) {
    if (!typed(schema, value)) {
      faults.add(path + " is no " + schema.path("type").asText("quantity") + ": " + value);
      return;
    }
    if (schema.has("enum") && !contains(schema.get("enum"), value)) {
      faults.add(path + " cannot be " + value);
    }
    if (schema.has("pattern")
        && !Pattern.compile(schema.get("pattern").asText()).matcher(value.asText()).find()) {
      faults.add(path + " cannot be " + value);
    }
    if (value.isNumber() && outside(schema, value)) {
      faults.add(path + " is out of range: " + value);
    }
    if (value.isArray()) {
      value.forEach(one -> value(schema.path("items"), one, path + "[]"));
    }
    if (value.isObject()) {
      fields(schema, value, path);
    }
  }

  private void fields(JsonNode schema, JsonNode object, String path) {
    for (JsonNode required : schema.path("required")) {
      if (!object.has(required.asText())) {
        faults.add(path + "." + required.asText() + " is missing");
      }
    }
    object
        .properties()
        .forEach(field -> {
          String name = path + "." + field.getKey();
          JsonNode known = schema.path("properties").path(field.getKey());
          JsonNode any = schema.path("additionalProperties");
          if (known.isMissingNode() && any.isMissingNode()) {
            faults.add(name + " is unknown");
          } else {
            value(known.isMissingNode() ? any : known, field.getValue(), name);
          }
        });
  }

  private static boolean typed(JsonNode schema, JsonNode value) {
    if (schema.path("x-kubernetes-int-or-string").asBoolean()) {
      return value.isIntegralNumber() || value.isTextual();
    }
    return switch (schema.path("type").asText()) {
      case "object" -> value.isObject();
      case "array" -> value.isArray();
      case "string" -> value.isTextual();
      case "integer" -> value.isIntegralNumber();
      case "number" -> value.isNumber();
      case "boolean" -> value.isBoolean();
      default -> throw new IllegalArgumentException("a schema without a known type: " + schema);
    };
  }

  private static boolean contains(JsonNode list, JsonNode value) {
    for (JsonNode one : list) {
      if (one.equals(value)) {
        return true;
      }
    }
    return false;
  }

  private static boolean outside(JsonNode schema, JsonNode value) {
    return schema.has("minimum") && value.asDouble() < schema.get("minimum").asDouble()
        || schema.has("maximum") && value.asDouble() > schema.get("maximum").asDouble();
  }
}
