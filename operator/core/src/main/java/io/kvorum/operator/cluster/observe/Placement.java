package io.kvorum.operator.cluster.observe;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Says where the members of a cluster could run.
 *
 * @param reachable the nodes that can mount the volume of each member, by the member's name
 * @param podRejection why the API server would reject a new pod; it is asked only before a move
 * @param rejectedSuccessors the dry runs of this reconcile that have failed, with their reasons
 */
public record Placement(
    List<Node> nodes,
    Map<String, Set<String>> reachable,
    Optional<String> podRejection,
    Map<Successor, String> rejectedSuccessors) {
  /** The placement of a runtime that cannot move members. */
  public static final Placement NONE = new Placement(List.of(), Map.of(), Optional.empty());

  public Placement {
    nodes = List.copyOf(nodes);
    reachable = Map.copyOf(reachable);
    rejectedSuccessors = Map.copyOf(rejectedSuccessors);
  }

  /** Creates the placement before any dry run of a successor. */
  public Placement(
      List<Node> nodes, Map<String, Set<String>> reachable, Optional<String> podRejection) {
    this(nodes, reachable, podRejection, Map.of());
  }

  /** Returns this placement with one more failed dry run. */
  public Placement rejecting(Successor successor, String why) {
    Map<Successor, String> rejected = new HashMap<>(rejectedSuccessors);
    rejected.put(successor, why);
    return new Placement(nodes, reachable, podRejection, rejected);
  }

  /**
   * A node.
   *
   * @param usableSince since when it has accepted the members' pods without a break, or empty if it
   *     does not accept them now
   */
  public record Node(String name, Map<String, String> labels, Optional<Instant> usableSince) {}
}
