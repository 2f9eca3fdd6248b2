package io.kvorum.operator.manual;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The pages of the operator's manual and the YAML on them. */
public final class Manual {
  private static final Path FOLDER = Path.of("../../docs/operator");
  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```yaml\\n(.*?)^ *```$");
  private static final Pattern CODE = Pattern.compile("`([^`\\n]+)`");

  /** Completes an example that shows only a part of a KvorumCluster. */
  private static final String REST =
      """
      apiVersion: kvorum.io/v1alpha1
      kind: KvorumCluster
      metadata: {name: demo}
      spec: {version: 0.9.0, storage: {size: 8Gi}}
      """;

  private Manual() {}

  /** An object on a page. */
  public record Example(String page, ObjectNode object) {
    /** Whether it is one of Kvorum's custom resources. */
    public boolean ours() {
      return object.path("apiVersion").asText().startsWith("kvorum.io/");
    }

    public String kind() {
      return object.path("kind").asText();
    }
  }

  /** Returns the objects of all pages. A fragment that begins with {@code spec} is completed. */
  public static List<Example> examples() throws IOException {
    List<Example> found = new ArrayList<>();
    for (Path page : pages()) {
      Matcher block = BLOCK.matcher(Files.readString(page));
      while (block.find()) {
        for (String document : block.group(1).stripIndent().split("(?m)^---$")) {
          found.add(new Example(page.getFileName().toString(), whole(object(document))));
        }
      }
    }
    return found;
  }

  static String page(String name) throws IOException {
    return Files.readString(FOLDER.resolve(name));
  }

  /** Returns the inline code spans. */
  static List<String> code(String text) {
    return CODE.matcher(text).results().map(found -> found.group(1)).collect(Collectors.toList());
  }

  static ObjectNode object(String yaml) {
    return (ObjectNode) Serialization.unmarshal(yaml, JsonNode.class);
  }

  private static ObjectNode whole(ObjectNode object) {
    if (object.has("kind") || !object.has("spec")) {
      return object;
    }
    ObjectNode cluster = object(REST);
    ((ObjectNode) cluster.get("spec")).setAll((ObjectNode) object.get("spec"));
    return cluster;
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.list(FOLDER)) {
      return files.filter(file -> file.toString().endsWith(".md")).sorted().toList();
    }
  }
}
