package io.kvorum.operator.crd;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.exc.InvalidFormatException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * What a spec or a status has beyond its record.
 *
 * @param stored the JSON that was read
 * @param understood the JSON of the record that was made from it
 * @param fields the paths of unknown fields
 * @param values the paths of known fields with an unknown enum value
 */
record UnknownFields(
    JsonNode stored, JsonNode understood, List<String> fields, List<String> values) {
  static final UnknownFields NONE =
      new UnknownFields(MissingNode.getInstance(), MissingNode.getInstance(), List.of(), List.of());
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  /** Reads the record. Each failed attempt removes one field, so the CRD bounds the attempts. */
  static <V> V read(String root, JsonNode stored, Class<V> type, Consumer<UnknownFields> rest) {
    List<String> fields = new ArrayList<>();
    List<String> values = new ArrayList<>();
    JsonNode known = stored.deepCopy();
    while (true) {
      try {
        V result = JSON.convertValue(known, type);
        if (!fields.isEmpty() || !values.isEmpty()) {
          JsonNode understood = JSON.convertValue(result, JsonNode.class);
          rest.accept(new UnknownFields(stored, understood, List.copyOf(fields), values));
        }
        return result;
      } catch (IllegalArgumentException e) {
        switch (e.getCause()) {
          case UnrecognizedPropertyException field -> fields.add(root + remove(known, field));
          case InvalidFormatException value when value.getTargetType().isEnum() ->
              values.add(root + remove(known, value));
          case null, default -> throw new IllegalArgumentException(e.getMessage());
        }
      }
    }
  }

  /** Removes the field that has caused the failure, and returns its path. */
  private static String remove(JsonNode node, JsonMappingException failure) {
    StringBuilder path = new StringBuilder();
    JsonNode parent = node;
    String name = "";
    for (var step : failure.getPath()) {
      if (step.getIndex() < 0) {
        parent = node;
        name = step.getFieldName();
        node = node.required(name);
        path.append('.').append(name);
      } else {
        node = node.required(step.getIndex());
        path.append('[').append(step.getIndex()).append(']');
      }
    }
    ((ObjectNode) parent).remove(name);
    return path.toString();
  }

  /** Returns what to write for a record, which may have changed since it was read. */
  Object addTo(Object next) {
    return equals(NONE) ? next : merge(stored, understood, JSON.convertValue(next, JsonNode.class));
  }

  /** A three-way merge: what the writer has not changed stays as it was stored. */
  private static JsonNode merge(JsonNode stored, JsonNode before, JsonNode next) {
    if (next.equals(before)) {
      return stored.isMissingNode() ? next : stored;
    }
    if (next instanceof ObjectNode object) {
      stored.forEachEntry(
          (name, old) -> object.set(name, merge(old, before.path(name), next.path(name))));
      object.removeIf(JsonNode::isMissingNode);
    } else if (next instanceof ArrayNode list) {
      List<JsonNode> keys = before.valueStream().map(UnknownFields::key).toList();
      for (int i = 0; i < list.size(); i++) {
        int old = keys.indexOf(key(list.get(i)));
        list.set(i, merge(stored.path(old), before.path(old), list.get(i)));
      }
    }
    return next;
  }

  private static JsonNode key(JsonNode item) {
    return item.optional("name").or(() -> item.optional("type")).orElse(item);
  }
}
