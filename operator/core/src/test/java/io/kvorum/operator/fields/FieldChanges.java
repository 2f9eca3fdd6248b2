package io.kvorum.operator.fields;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Derives the edits of every field from the CRDs and examples.yaml. FieldChangesIT sends each edit
 * to an API server, and compares the rejections with rejected.txt. The simulations run all others.
 */
public final class FieldChanges {
  /** The rejected edits with their reasons, except for those of immutable fields. */
  public static final Path REJECTED = Path.of("../core/src/test/resources/fields/rejected.txt");

  private static final String DESTINATION = "\"DESTINATION\"";

  private FieldChanges() {}

  /**
   * A field of a spec.
   *
   * @param path a JSON pointer, which leads through the first element of a list
   * @param leaf whether it is edited only as a whole, as a type of Kubernetes is
   */
  record Field(String path, boolean required, boolean leaf) {}

  /** Returns the schema of each kind's spec. */
  public static Map<String, JsonNode> schemas() throws IOException {
    Map<String, JsonNode> schemas = new TreeMap<>();
    try (Stream<Path> files = Files.list(Path.of("../../crds"))) {
      for (Path file : files.toList()) {
        JsonNode crd = parse(Files.readString(file));
        schemas.put(
            crd.at("/spec/names/kind").asText(),
            crd.at("/spec/versions/0/schema/openAPIV3Schema/properties/spec"));
      }
    }
    return schemas;
  }

  /** Returns the edits of a kind that the API server accepts. */
  public static List<FieldChange> accepted(String kind) throws IOException {
    Set<String> rejected =
        Files.readAllLines(REJECTED).stream()
            .map(line -> line.split(":", 2)[0])
            .collect(Collectors.toSet());
    return all().stream()
        .filter(change ->
            change.kind().equals(kind)
                && !change.immutable()
                && !rejected.contains(change.toString()))
        .toList();
  }

  /** Returns all edits. */
  public static List<FieldChange> all() throws IOException {
    JsonNode examples = parse(Files.readString(REJECTED.resolveSibling("examples.yaml")));
    List<FieldChange> changes = new ArrayList<>();
    schemas()
        .forEach((kind, schema) -> {
          List<Field> fields = fields("", schema);
          pairs(examples, kind)
              .forEach((name, pair) -> {
                JsonNode first = merge(examples.get(kind).get("base"), pair.getFirst());
                JsonNode second = merge(first, pair.getLast());
                for (Field field : fields) {
                  edits(field, first, second)
                      .forEach((verb, after) -> {
                        FieldChange change =
                            new FieldChange(kind, name, field.path(), verb, first, after);
                        changes.add(change);
                        changes.add(change.reverse());
                      });
                }
              });
        });
    return changes;
  }

  private static Map<FieldChange.Verb, JsonNode> edits(
      Field field, JsonNode first, JsonNode second) {
    Map<FieldChange.Verb, JsonNode> edits = new TreeMap<>();
    JsonNode value = first.at(field.path());
    JsonNode other = second.at(field.path());
    if (value.equals(other)) {
      return edits;
    }
    if (field.leaf()) {
      edits.put(
          value.isMissingNode() ? FieldChange.Verb.SET : FieldChange.Verb.CHANGE,
          with(first, field.path(), other));
    }
    if (!field.required() && !value.isMissingNode()) {
      edits.put(FieldChange.Verb.REMOVE, with(first, field.path(), MissingNode.getInstance()));
    }
    return edits;
  }

  static List<Field> fields(String parent, JsonNode schema) {
    if (schema.has("items")) {
      return fields(parent + "/0", schema.get("items"));
    }
    List<Field> fields = new ArrayList<>();
    for (var property : schema.path("properties").properties()) {
      if (!property.getValue().path("description").asText().startsWith("See kubectl explain")) {
        String path = parent + "/" + property.getKey();
        List<Field> below = fields(path, property.getValue());
        boolean required =
            schema
                .path("required")
                .valueStream()
                .anyMatch(name -> name.asText().equals(property.getKey()));
        fields.add(new Field(path, required, below.isEmpty()));
        fields.addAll(below);
      }
    }
    return fields;
  }

  private static Map<String, List<JsonNode>> pairs(JsonNode examples, String kind) {
    Map<String, List<JsonNode>> pairs = new LinkedHashMap<>();
    for (var example : examples.path(kind).properties()) {
      JsonNode pair = example.getValue();
      if (pair.toString().contains(DESTINATION)) {
        for (var destination : examples.get("destinations").properties()) {
          pairs.put(
              example.getKey() + "-" + destination.getKey(),
              Stream.of(0, 1)
                  .map(i ->
                      parse(
                          pair.get(i)
                              .toString()
                              .replace(DESTINATION, destination.getValue().get(i).toString())))
                  .toList());
        }
      } else if (pair.isArray()) {
        pairs.put(example.getKey(), pair.valueStream().toList());
      }
    }
    return pairs;
  }

  private static JsonNode with(JsonNode spec, String path, JsonNode value) {
    JsonNode copy = spec.deepCopy();
    JsonPointer pointer = JsonPointer.compile(path);
    ObjectNode parent = copy.withObject(pointer.head());
    if (value.isMissingNode()) {
      parent.remove(pointer.last().getMatchingProperty());
    } else {
      parent.set(pointer.last().getMatchingProperty(), value);
    }
    return copy;
  }

  private static JsonNode merge(JsonNode base, JsonNode overlay) {
    if (!base.isObject()) {
      return overlay;
    }
    ObjectNode merged = base.deepCopy();
    overlay.forEachEntry((name, value) -> merged.set(name, merge(base.path(name), value)));
    return merged;
  }

  private static JsonNode parse(String yaml) {
    return Serialization.unmarshal(yaml, JsonNode.class);
  }
}
