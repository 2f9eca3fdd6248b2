package io.kvorum.operator.cluster.kubernetes.placement;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.VolumeNodeAffinity;
import io.kvorum.operator.cluster.kubernetes.volume.LocalVolumes;
import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.observe.Placement;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.PodTemplate;
import io.kvorum.operator.shared.objects.Defaults;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Finds the nodes that could take a member. Not thread-safe. */
public final class NodePlacement {
  /** A move names at most so many nodes, so more that are equally good would change nothing. */
  private static final int ALIKE_MAX = 32;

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
  public NodePlacement(Function<String, Optional<PersistentVolume>> readVolume) {
    this.readVolume = readVolume;
  }

  public Placement observe(
      KvorumCluster cluster,
      Defaults defaults,
      List<Node> all,
      List<Pod> pods,
      Map<String, PersistentVolumeClaim> claimsByMember,
      Optional<String> podRejection,
      Instant now) {
    Map<String, String> bound = new HashMap<>();
    claimsByMember.forEach((member, claim) -> bound.put(member, claim.getSpec().getVolumeName()));
    bound.values().removeIf(volume -> Api.orEmpty(volume).isEmpty());
    volumes.keySet().retainAll(bound.values());
    bound.values().forEach(name -> volumes.computeIfAbsent(name, readVolume));
    List<Node> nodes = candidates(cluster.getSpec().podTemplate(), defaults, all, pods, now);
    Map<String, Set<String>> reachable = new HashMap<>();
    bound.forEach((member, name) ->
        volumes.get(name).ifPresent(volume -> reachable.put(member, reachable(volume, nodes))));
    return new Placement(nodes.stream().map(this::describe).toList(), reachable, podRejection);
  }

  /** Returns the pods' nodes, and of other nodes that are alike those that were usable first. */
  private List<Node> candidates(
      PodTemplate template, Defaults defaults, List<Node> all, List<Pod> pods, Instant now) {
    Map<String, Instant> before = usableSince;
    usableSince = new HashMap<>();
    Function<Node, Instant> since = node -> before.getOrDefault(node.getMetadata().getName(), now);
    List<String> occupied = pods.stream().map(pod -> pod.getSpec().getNodeName()).toList();
    List<String> keys = Spread.topologyKeys(template);
    Map<List<Object>, Integer> counts = new HashMap<>();
    List<Node> found = new ArrayList<>();
    for (Node node : all.stream().sorted(Comparator.comparing(since)).toList()) {
      boolean own = occupied.contains(node.getMetadata().getName());
      List<Object> traits = traits(node, keys);
      if ((own || counts.getOrDefault(traits, 0) < ALIKE_MAX)
          && NodeFilter.accepts(node, template, defaults)) {
        counts.merge(traits, own ? 0 : 1, Integer::sum);
        usableSince.put(node.getMetadata().getName(), since.apply(node));
        found.add(node);
      } else if (own) {
        found.add(node);
      }
    }
    return found;
  }

  /** Nodes are alike if they are in the same domains and can mount the same volumes. */
  private List<Object> traits(Node node, List<String> keys) {
    List<Object> traits = new ArrayList<>();
    Map<String, String> labels = node.getMetadata().getLabels();
    keys.forEach(key -> traits.add(key.equals(Spread.HOST) ? "" : labels.get(key)));
    volumes.values().forEach(volume -> traits.add(volume.map(one -> canMount(node, one))));
    return traits;
  }

  private static boolean canMount(Node node, PersistentVolume volume) {
    VolumeNodeAffinity affinity = volume.getSpec().getNodeAffinity();
    return affinity == null || NodeFilter.matches(node, affinity.getRequired());
  }

  private Placement.Node describe(Node node) {
    String name = node.getMetadata().getName();
    return new Placement.Node(
        name, node.getMetadata().getLabels(), Optional.ofNullable(usableSince.get(name)));
  }

  private static Set<String> reachable(PersistentVolume volume, List<Node> nodes) {
    boolean movable = LocalVolumes.canMove(volume);
    return nodes.stream()
        .filter(node -> movable && canMount(node, volume))
        .map(node -> node.getMetadata().getName())
        .collect(Collectors.toSet());
  }
}
