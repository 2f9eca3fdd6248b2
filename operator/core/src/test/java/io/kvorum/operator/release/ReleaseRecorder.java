package io.kvorum.operator.release;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.shared.objects.Defaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Records the CRDs of a release, and the pods and ConfigMaps that its operator creates. It runs
 * with that release's classes, so it uses only what all releases have.
 */
public final class ReleaseRecorder {
  private static final ObjectMapper JSON = new ObjectMapper();

  private ReleaseRecorder() {}

  /** Takes the release's directory of CRDs, and the output directory beside specs.yaml. */
  public static void main(String[] arguments) throws IOException {
    Path output = Files.createDirectories(Path.of(arguments[1]));
    List<String> crds = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of(arguments[0]))) {
      for (Path file : files.sorted().toList()) {
        JsonNode crd = read(file);
        removeDescriptions(crd);
        crds.add(crd.toString());
      }
    }
    Files.write(output.resolve("crds.jsonl"), crds);

    List<String> members = new ArrayList<>();
    for (var entry : read(output.resolveSibling("specs.yaml")).properties()) {
      try {
        members.add(member(entry.getKey(), (ObjectNode) entry.getValue()).toString());
      } catch (UnrecognizedPropertyException e) {
        System.out.println(
            entry.getKey() + " is left out: the release has no field " + e.getPropertyName());
      }
    }
    Files.write(output.resolve("members.jsonl"), members);
  }

  private static JsonNode member(String name, ObjectNode spec) throws IOException {
    spec.put("version", "0.1.0").putObject("storage").put("size", "1Gi");
    KvorumCluster cluster = new KvorumCluster();
    cluster.setMetadata(new ObjectMetaBuilder().withName("kv").withNamespace("recorded").build());
    cluster.setSpec(JSON.treeToValue(spec, KvorumClusterSpec.class));
    String url = PodConfig.peerUrl(cluster, "kv-0");
    List<String> peers = List.of("kv-0=" + url);
    KvorumMember member = new KvorumMember();
    member.setSpec(
        new KvorumMemberSpec(
            "kv", "kv-0", 0, "token", url, peers, KvorumMemberSpec.JoinMode.JOIN, "data"));
    var beginning =
        JSON.convertValue(
            Map.of("mode", "EXISTING", "clusterToken", "token", "initialPeers", peers),
            MemberConfig.Beginning.class);
    Pod pod =
        MemberPod.pod(
            cluster,
            member,
            new OwnerReference(),
            new Defaults("kvorum/kvorum", "cluster.local"),
            new MemberPod.Start(beginning, true, true));
    ObjectNode recorded = JSON.createObjectNode().put("name", name);
    recorded.set("spec", spec);
    recorded.set("pod", JSON.valueToTree(pod));
    recorded.set(
        "config", JSON.valueToTree(PodConfig.configMap(cluster, member.getSpec(), beginning)));
    return recorded;
  }

  private static JsonNode read(Path file) throws IOException {
    return Serialization.unmarshal(Files.readString(file), JsonNode.class);
  }

  private static void removeDescriptions(JsonNode node) {
    if (node.path("description").isTextual()) {
      ((ObjectNode) node).remove("description");
    }
    node.forEach(ReleaseRecorder::removeDescriptions);
  }
}
