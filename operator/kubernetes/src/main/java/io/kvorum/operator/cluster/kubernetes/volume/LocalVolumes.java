package io.kvorum.operator.cluster.kubernetes.volume;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.Api;
import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds PVCs whose volume was on a node that has been deleted. Kubernetes still shows such a PVC as
 * Bound, and its pod stays Pending forever.
 *
 * <p>A volume that is tied to a zone never counts: an autoscaler can bring a node back to that
 * zone.
 */
public final class LocalVolumes {
  /**
   * Local volume drivers pin a volume by the hostname label, or by a label of their own like this.
   */
  private static final Pattern NODE_KEY =
      Pattern.compile("(?i)(.*[/.-])?(hostname|node|node-?name|node-?id)|metadata\\.name");

  private final KubernetesClient client;

  /** The node affinity of a PV cannot change. Only the PVs of the latest call are kept. */
  private Map<String, List<NodeSelectorTerm>> affinities = Map.of();

  public LocalVolumes(KubernetesClient client) {
    this.client = client;
  }

  /** Returns the names of those of the PVCs that none of the nodes can mount. */
  public Set<String> gone(List<PersistentVolumeClaim> claims, List<Node> nodes) {
    Map<String, List<NodeSelectorTerm>> read = new HashMap<>();
    Set<String> gone = new HashSet<>();
    for (PersistentVolumeClaim claim : claims) {
      String volume = Api.orEmpty(claim.getSpec().getVolumeName());
      if (!volume.isEmpty()) {
        read.put(
            volume, affinities.containsKey(volume) ? affinities.get(volume) : affinity(volume));
        if (isGone(read.get(volume), nodes)) {
          gone.add(claim.getMetadata().getName());
        }
      }
    }
    affinities = read;
    return gone;
  }

  /** Without the permission to read PVs, such a member is replaced after {@code replaceAfter}. */
  private List<NodeSelectorTerm> affinity(String name) {
    return read(client, name)
        .map(volume -> volume.getSpec().getNodeAffinity())
        .map(affinity -> affinity.getRequired())
        .map(required -> required.getNodeSelectorTerms())
        .orElse(List.of());
  }

  /** Returns a PV, or nothing if it does not exist or the operator may not read it. */
  public static Optional<PersistentVolume> read(KubernetesClient client, String name) {
    try {
      return Optional.ofNullable(client.persistentVolumes().withName(name).get());
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Whether another node can mount the volume and find the same data on it. */
  public static boolean canMove(PersistentVolume volume) {
    var affinity = volume.getSpec().getNodeAffinity();
    List<NodeSelectorTerm> terms =
        affinity == null || affinity.getRequired() == null
            ? List.of()
            : affinity.getRequired().getNodeSelectorTerms();
    return volume.getSpec().getHostPath() == null
        && terms.stream()
            .flatMap(term ->
                Stream.concat(term.getMatchExpressions().stream(), term.getMatchFields().stream()))
            .noneMatch(requirement -> NODE_KEY.matcher(requirement.getKey()).matches());
  }

  /** The terms are alternatives, so each of them must name only nodes that do not exist. */
  static boolean isGone(List<NodeSelectorTerm> terms, List<Node> nodes) {
    return !terms.isEmpty()
        && !nodes.isEmpty()
        && terms.stream()
            .allMatch(term ->
                Stream.concat(term.getMatchExpressions().stream(), term.getMatchFields().stream())
                    .anyMatch(requirement -> namesOnlyMissingNodes(requirement, nodes)));
  }

  private static boolean namesOnlyMissingNodes(
      NodeSelectorRequirement requirement, List<Node> nodes) {
    return "In".equals(requirement.getOperator())
        && NODE_KEY.matcher(requirement.getKey()).matches()
        && nodes.stream()
            .flatMap(node ->
                Stream.of(
                    node.getMetadata().getName(),
                    node.getMetadata().getLabels().getOrDefault(requirement.getKey(), "")))
            .noneMatch(requirement.getValues()::contains);
  }
}
