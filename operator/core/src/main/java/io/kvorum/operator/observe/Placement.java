package io.kvorum.operator.observe;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Says where the members of a cluster could run.
 *
 * @param reachable the nodes that can mount the volume of each member, by the member's name
 * @param onlyOlderPods whether an operator before 0.5.0 created all of the members' pods
 * @param podRejection why the API server would reject a new pod; it is asked only before a move
 */
public record Placement(
    List<Node> nodes,
    Map<String, Set<String>> reachable,
    boolean onlyOlderPods,
    Optional<String> podRejection) {
  /** The placement of a runtime that cannot move members. */
  public static final Placement NONE = new Placement(List.of(), Map.of(), false, Optional.empty());

  public Placement {
    nodes = List.copyOf(nodes);
    reachable = Map.copyOf(reachable);
  }

  /**
   * A node.
   *
   * @param usableSince since when it has accepted the members' pods without a break, or empty if it
   *     does not accept them now
   */
  public record Node(String name, Map<String, String> labels, Optional<Instant> usableSince) {}
}
