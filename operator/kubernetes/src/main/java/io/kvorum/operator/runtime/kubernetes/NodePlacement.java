package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.VolumeNodeAffinity;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.observe.Placement;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Finds the nodes that could take a member. Not thread-safe. */
final class NodePlacement {
  /** Marks the pods whose placement the operator may correct, which are those since 0.5.0. */
  static final String MOVABLE = Api.GROUP + "/movable";

  private final Function<String, Optional<PersistentVolume>> readVolume;

  /** Kubernetes does not record when a node was uncordoned. A new operator starts to count anew. */
  private Map<String, Instant> usableSince = Map.of();

  /** The source and the node affinity of a PV cannot change. Only those in use are kept. */
  private final Map<String, Optional<PersistentVolume>> volumes = new HashMap<>();

  /**
   * Creates the placement of one cluster.
   *
   * @param readVolume returns a PV by its name, or nothing if the operator may not read it
   */
  NodePlacement(Function<String, Optional<PersistentVolume>> readVolume) {
    this.readVolume = readVolume;
  }

  Placement observe(
      KvorumCluster cluster,
      Defaults defaults,
      List<Node> nodes,
      List<Pod> pods,
      Map<String, PersistentVolumeClaim> claimsByMember,
      Optional<String> podRejection,
      Instant now) {
    Map<String, Instant> before = usableSince;
    usableSince =
        nodes.stream()
            .filter(node -> NodeFilter.accepts(node, cluster.getSpec().podTemplate(), defaults))
            .map(node -> node.getMetadata().getName())
            .collect(Collectors.toMap(name -> name, name -> before.getOrDefault(name, now)));
    Map<String, String> bound = new HashMap<>();
    claimsByMember.forEach((member, claim) -> bound.put(member, claim.getSpec().getVolumeName()));
    bound.values().removeIf(volume -> Api.orEmpty(volume).isEmpty());
    volumes.keySet().retainAll(bound.values());
    Map<String, Set<String>> reachable = new HashMap<>();
    bound.forEach(
        (member, name) ->
            volumes
                .computeIfAbsent(name, readVolume)
                .ifPresent(volume -> reachable.put(member, reachable(volume, nodes))));
    return new Placement(
        nodes.stream().map(this::describe).toList(),
        reachable,
        pods.stream().allMatch(pod -> Surroundings.annotation(pod, MOVABLE).isEmpty()),
        podRejection);
  }

  private Placement.Node describe(Node node) {
    String name = node.getMetadata().getName();
    return new Placement.Node(
        name, node.getMetadata().getLabels(), Optional.ofNullable(usableSince.get(name)));
  }

  private static Set<String> reachable(PersistentVolume volume, List<Node> nodes) {
    if (!LocalVolumes.canMove(volume)) {
      return Set.of();
    }
    VolumeNodeAffinity affinity = volume.getSpec().getNodeAffinity();
    return nodes.stream()
        .filter(node -> affinity == null || NodeFilter.matches(node, affinity.getRequired()))
        .map(node -> node.getMetadata().getName())
        .collect(Collectors.toSet());
  }
}
