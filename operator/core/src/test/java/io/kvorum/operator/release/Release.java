package io.kvorum.operator.release;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.shared.objects.MinorVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** What {@link ReleaseRecorder} has recorded of a release. */
public record Release(String version) {
  private static final Path DIRECTORY = Path.of("../core/src/test/resources/releases");

  /** The member kv-0 of the cluster kv in the namespace "recorded". */
  public record Member(String name, JsonNode spec, Pod pod, ConfigMap config) {
    @Override
    public String toString() {
      return name;
    }
  }

  /** Returns the recorded releases. */
  public static List<Release> all() throws IOException {
    try (Stream<Path> files = Files.list(DIRECTORY)) {
      return files
          .filter(Files::isDirectory)
          .sorted()
          .map(directory -> new Release(directory.getFileName().toString()))
          .toList();
    }
  }

  /** Returns the releases from which an upgrade of the operator restarts no member. */
  public static List<Release> supported() throws IOException {
    return all().stream().filter(release -> !MinorVersion.isTooOld(release.version())).toList();
  }

  /** Returns the release's CRDs, without descriptions. */
  public List<ObjectNode> crds() throws IOException {
    return read("crds.jsonl", ObjectNode.class);
  }

  /** Returns one member for each recorded spec. */
  public List<Member> members() throws IOException {
    return read("members.jsonl", Member.class);
  }

  /** Returns today's version of a released CRD. */
  public static ObjectNode current(JsonNode crd) throws IOException {
    Path file = Path.of("../../crds", crd.at("/metadata/name").asText() + ".yaml");
    return Serialization.unmarshal(Files.readString(file), ObjectNode.class);
  }

  private <T> List<T> read(String file, Class<T> type) throws IOException {
    return Files.readAllLines(DIRECTORY.resolve(version).resolve(file)).stream()
        .map(line -> Serialization.unmarshal(line, type))
        .toList();
  }
}
