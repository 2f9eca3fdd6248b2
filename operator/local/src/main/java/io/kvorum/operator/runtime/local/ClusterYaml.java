package io.kvorum.operator.runtime.local;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.client.Redaction;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.runtime.local.ClusterFile.RefusedException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.reader.ReaderException;

/**
 * The text of a cluster file. Every mistake is reported as "FILE:LINE: FIELD and what is wrong".
 */
final class ClusterYaml {
  private static final Pattern FIELD = Pattern.compile("\\b(spec|metadata)(\\.\\w+)*");
  private static final int DEPTH_MAX = 32;
  private static final int VALUES_MAX = 20_000;

  private final String file;
  private final String text;
  private final MappingNode root;

  /** No API server checks the user's file, so an unknown field in it counts as a typo. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  record Strict(KvorumClusterSpec spec, KvorumClusterStatus status) {}

  private ClusterYaml(String file, String text, MappingNode root) {
    this.file = file;
    this.text = text;
    this.root = root;
  }

  /** Checks that the text is one YAML mapping. */
  static ClusterYaml parse(String file, String text) throws RefusedException {
    List<Node> documents = new ArrayList<>();
    try {
      if (StreamSupport.stream(new Yaml().parse(new StringReader(text)).spliterator(), false)
          .filter(NodeEvent.class::isInstance)
          .skip(VALUES_MAX)
          .findAny()
          .isPresent()) {
        throw tooManyValues(file);
      }
      new Yaml().composeAll(new StringReader(text)).forEach(documents::add);
    } catch (MarkedYAMLException wrong) {
      int line = wrong.getProblemMark().getLine() + 1;
      boolean tab = wrong.getProblem().contains("(TAB)");
      throw refusal(
          file,
          line,
          "invalid YAML: "
              + (tab ? "indent with spaces, not tabs" : Redaction.yamlProblem(wrong.getProblem())));
    } catch (ReaderException wrong) {
      int index = Math.max(0, text.indexOf(wrong.getCodePoint()));
      throw refusal(
          file,
          (int) (text.substring(0, index) + "x").lines().count(),
          "invalid YAML: the character U+%04X is not allowed".formatted(wrong.getCodePoint()));
    } catch (YAMLException wrong) {
      throw refusal(file, 1, "invalid YAML: " + Redaction.yamlProblem(wrong.getMessage()));
    }
    documents.removeIf(document -> document.getTag().equals(Tag.NULL));
    if (documents.isEmpty()) {
      throw refusal(file, 1, "the file is empty; it must contain a KvorumCluster");
    }
    if (documents.size() > 1) {
      throw refusal(
          file, line(documents.get(1)), "a second document begins; keep only the KvorumCluster");
    }
    if (!(documents.getFirst() instanceof MappingNode mapping)) {
      throw refusal(
          file, line(documents.getFirst()), "expected the fields of a KvorumCluster, such as spec");
    }
    requireFewValues(file, mapping);
    return new ClusterYaml(file, text, mapping);
  }

  /** Counts an alias as what it stands for, because a few of them can make billions of values. */
  private static void requireFewValues(String file, Node root) throws RefusedException {
    List<Node> found = new ArrayList<>(List.of(root));
    for (int i = 0; i < found.size(); i++) {
      if (found.get(i) instanceof MappingNode mapping) {
        for (NodeTuple entry : mapping.getValue()) {
          found.addAll(List.of(entry.getKeyNode(), entry.getValueNode()));
        }
      } else if (found.get(i) instanceof SequenceNode list) {
        found.addAll(list.getValue());
      }
      if (found.size() > VALUES_MAX) {
        throw tooManyValues(file);
      }
    }
  }

  private static RefusedException tooManyValues(String file) {
    return refusal(
        file, 1, "the file has more than the limit of " + VALUES_MAX + " keys and values");
  }

  KvorumCluster cluster() throws RefusedException {
    if (find(List.of("kind")).orElse(null) instanceof ScalarNode kind
        && !kind.getValue().equals("KvorumCluster")) {
      throw refusal(file, line(kind), "kind must be KvorumCluster, not " + kind.getValue());
    }
    refuseDuplicates(root, "", 0);
    // Without this, an empty document before or after would make the result a list.
    String document =
        text.substring(
            text.offsetByCodePoints(0, root.getStartMark().getIndex())
                - root.getStartMark().getColumn(),
            text.offsetByCodePoints(0, root.getEndMark().getIndex()));
    try {
      String yaml = document.replaceFirst("^--- ", "");
      Serialization.unmarshal(yaml, Strict.class);
      return Serialization.unmarshal(yaml, KvorumCluster.class);
    } catch (RuntimeException wrong) {
      if (wrong.getCause() instanceof JsonMappingException mapping) {
        throw explain(mapping);
      }
      throw refusal(
          file, line(root), "cannot be read as a KvorumCluster; check its tags and aliases");
    }
  }

  private void refuseDuplicates(Node node, String path, int depth) throws RefusedException {
    if (!(node instanceof MappingNode mapping) || depth > DEPTH_MAX) {
      return;
    }
    Set<String> names = new HashSet<>();
    for (NodeTuple entry : mapping.getValue()) {
      String name = name(entry);
      if (!names.add(name)) {
        throw refusal(file, line(entry.getKeyNode()), path + name + " is given twice");
      }
      refuseDuplicates(entry.getValueNode(), path + name + ".", depth + 1);
    }
  }

  private RefusedException explain(JsonMappingException wrong) {
    List<String> path =
        wrong.getPath().stream()
            .map(step -> step.getIndex() < 0 ? step.getFieldName() : "" + step.getIndex())
            .toList();
    String problem =
        switch (wrong) {
          case UnrecognizedPropertyException unknown ->
              "is not a known field; known here: "
                  + unknown.getKnownPropertyIds().stream()
                      .map(String::valueOf)
                      .sorted()
                      .collect(Collectors.joining(", "));
          case MismatchedInputException mismatch when mismatch.getTargetType() != null ->
              "must be " + expected(mismatch.getTargetType());
          default -> "has an invalid or empty value";
        };
    return refusal(file, line(path), String.join(".", path) + " " + problem);
  }

  private static String expected(Class<?> type) {
    if (type.isEnum()) {
      return Arrays.stream(type.getEnumConstants())
          .map(constant -> Api.word((Enum<?>) constant))
          .collect(Collectors.joining(", ", "one of ", ""));
    }
    if (type == Boolean.class || type == boolean.class) {
      return "true or false";
    }
    if (Number.class.isAssignableFrom(type) || type.isPrimitive()) {
      return "a number";
    }
    if (type == String.class) {
      return "a string";
    }
    return Collection.class.isAssignableFrom(type) ? "a list" : "a mapping of fields";
  }

  /** Reports faults on one line, each at the first field that it names. */
  RefusedException refuse(List<String> faults) {
    List<String> located = new ArrayList<>();
    for (String fault : faults) {
      Matcher field = FIELD.matcher(fault);
      int line = line(field.find() ? List.of(field.group().split("\\.")) : List.of());
      located.add(refusal(file, line, fault).getMessage());
    }
    return new RefusedException(String.join("; ", located));
  }

  /** Returns the line of a field or, if the file leaves it out, of its nearest parent. */
  private int line(List<String> path) {
    for (int length = path.size(); length > 0; length--) {
      String last = path.get(length - 1);
      Optional<Node> found =
          find(path.subList(0, length - 1)).flatMap(parent -> child(parent, last, true));
      if (found.isPresent()) {
        return line(found.get());
      }
    }
    return line(root);
  }

  private Optional<Node> find(List<String> path) {
    Optional<Node> node = Optional.of(root);
    for (String step : path) {
      node = node.flatMap(parent -> child(parent, step, false));
    }
    return node;
  }

  private static Optional<Node> child(Node parent, String step, boolean key) {
    return switch (parent) {
      case MappingNode mapping ->
          mapping.getValue().stream()
              .filter(entry -> name(entry).equals(step))
              .map(entry -> key ? entry.getKeyNode() : entry.getValueNode())
              .findFirst();
      case SequenceNode list when step.matches("\\d{1,9}") ->
          list.getValue().stream().skip(Integer.parseInt(step)).findFirst();
      default -> Optional.empty();
    };
  }

  private static String name(NodeTuple entry) {
    return entry.getKeyNode() instanceof ScalarNode key ? key.getValue() : "?";
  }

  private static int line(Node node) {
    return node.getStartMark().getLine() + 1;
  }

  private static RefusedException refusal(String file, int line, String problem) {
    String visible = problem.replace("\u00a0", "<no-break space>").replaceAll("\\p{Cntrl}+", " ");
    return new RefusedException(file + ":" + line + ": " + visible);
  }
}
