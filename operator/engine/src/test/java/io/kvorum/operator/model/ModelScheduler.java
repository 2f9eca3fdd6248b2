package io.kvorum.operator.model;

import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Placement;
import io.kvorum.operator.cluster.plan.ActionParameters.Destination;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.crd.CurrentAction;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Puts the simulated pods on nodes, and says where they could run. */
final class ModelScheduler {
  private final ModelWorld world;
  private final boolean localVolumes;
  private final Map<String, Instant> usableSince = new HashMap<>();

  /** The node of each member's last pod. */
  final Map<String, String> lastNodes = new HashMap<>();

  /** Nodes that look usable to the operator, but have no room. */
  final Set<String> full = new HashSet<>();

  Optional<String> podRejection = Optional.empty();

  ModelScheduler(ModelWorld world, boolean localVolumes) {
    this.world = world;
    this.localVolumes = localVolumes;
  }

  Placement observe() {
    for (NodeState node : world.nodes.values()) {
      usableSince.compute(
          node.name(), (_, since) -> !usable(node) ? null : since == null ? world.now : since);
    }
    Map<String, Set<String>> reachable = new HashMap<>();
    if (!localVolumes) {
      world.members.keySet().forEach(member -> reachable.put(member, world.nodes.keySet()));
    }
    return new Placement(
        world.nodes.values().stream()
            .map(node ->
                new Placement.Node(
                    node.name(),
                    node.zone().isEmpty() ? Map.of() : Map.of(Spread.ZONE, node.zone()),
                    Optional.ofNullable(usableSince.get(node.name()))))
            .toList(),
        reachable,
        podRejection);
  }

  /** Returns the node for a new pod, or an empty name if it stays pending. */
  String schedule(String member) {
    if (localVolumes && lastNodes.containsKey(member)) {
      return lastNodes.get(member);
    }
    Optional<CurrentAction> action =
        Optional.ofNullable(world.cluster.known().currentAction())
            .filter(running -> running.member().equals(member));
    List<String> wanted =
        action.flatMap(MoveState::destination).map(Destination::nodes).orElse(List.of());
    boolean required = !wanted.isEmpty() && action.get().type() == CurrentAction.Type.ADD_MEMBER;
    Optional<String> chosen =
        world.nodes.values().stream()
            .filter(node -> usable(node) && !full.contains(node.name()))
            .map(NodeState::name)
            .filter(node -> !required || wanted.contains(node))
            .min(
                Comparator.comparing((String node) -> !wanted.contains(node))
                    .thenComparingLong(node ->
                        world.pods.values().stream().filter(p -> p.node.equals(node)).count()));
    chosen.ifPresent(node -> lastNodes.put(member, node));
    return chosen.orElse("");
  }

  private static boolean usable(NodeState node) {
    return node.ready() && !node.cordoned();
  }
}
