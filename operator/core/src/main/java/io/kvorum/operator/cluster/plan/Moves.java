package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.observe.Placement.Node;
import io.kvorum.operator.crd.UpdateSpec;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the move of one voter that improves the spread.
 *
 * <p>A node is better for a voter if it would share one kind of domain with fewer voters there, and
 * none with more. The kinds are the host, the zone, and the topology keys of the user's own
 * constraints. Each move lowers the number of pairs that share a domain, so a series of moves ends.
 */
public final class Moves {
  /** The number of nodes that a {@code CurrentAction} can store. */
  private static final int TARGETS_MAX = 32;

  /**
   * A move.
   *
   * @param nodes the best nodes for the member, which are equally good
   * @param restart true if a restart moves the member, and false if it must be replaced
   */
  public record Move(MemberView member, List<String> nodes, boolean restart) {}

  private final Situation situation;
  private final Map<String, Node> nodes;
  private final List<String> keys;

  public Moves(Situation situation) {
    this.situation = situation;
    this.nodes =
        situation.observation().placement().nodes().stream()
            .collect(Collectors.toMap(Node::name, Function.identity()));
    this.keys = Spread.topologyKeys(situation.spec().podTemplate());
  }

  /** Whether the node of every voter is known. */
  public boolean allPlaced() {
    return situation.voters().stream().allMatch(voter -> nodeOf(voter).isPresent());
  }

  /** Whether any two voters share a domain. */
  public boolean anyShared() {
    return situation.voters().stream().anyMatch(voter -> crowding(voter) > 0);
  }

  /** Returns with how many voters the member shares a domain, summed over all kinds of domains. */
  public long crowding(MemberView member) {
    return nodeOf(member).map(node -> crowding(member, node)).orElse(0L);
  }

  /** Whether the member's node is at least as good as one of these. */
  public boolean isAsGoodAs(MemberView member, List<String> others) {
    return nodeOf(member).isPresent()
        && others.stream()
            .filter(nodes::containsKey)
            .anyMatch(name -> crowding(member) <= crowding(member, nodes.get(name)));
  }

  /** Whether a usable node without a voter can mount the member's volume, and is no worse. */
  public boolean hasSpareNode(MemberView member) {
    return reachable(member).stream()
        .flatMap(name -> Stream.ofNullable(nodes.get(name)))
        .filter(to -> to.usableSince().isPresent() && !nodeOf(member).equals(Optional.of(to)))
        .filter(to -> sharing(member, to, Spread.HOST) == 0)
        .anyMatch(to -> crowding(member, to) <= crowding(member));
  }

  /** Returns the nodes that can mount the member's volume, or none if it cannot move. */
  public Set<String> reachable(MemberView member) {
    return situation.observation().placement().reachable().getOrDefault(member.name(), Set.of());
  }

  /**
   * Returns the least disruptive move: that of a follower before that of the leader, and a restart
   * before a replacement.
   *
   * @param usableSince only nodes that have been usable since this time are considered
   */
  public Optional<Move> best(Instant usableSince) {
    boolean leaderStays = situation.spec().update().leader() == UpdateSpec.Leader.WAIT_FOR_USER;
    return situation.voters().stream()
        .filter(voter -> crowding(voter) > 0 && !(leaderStays && situation.leads(voter)))
        .flatMap(voter -> moveOf(voter, usableSince).stream())
        .min(
            Comparator.comparing((Move move) -> situation.leads(move.member()))
                .thenComparing(move -> !move.restart())
                .thenComparing(move -> situation.backupSource(move.member()))
                .thenComparingLong(move -> -crowding(move.member()))
                .thenComparingInt(move -> -move.member().spec().ordinal()));
  }

  private Optional<Move> moveOf(MemberView voter, Instant usableSince) {
    Node from = nodeOf(voter).orElseThrow();
    List<Node> better =
        nodes.values().stream()
            .filter(to -> to.usableSince().filter(at -> !at.isAfter(usableSince)).isPresent())
            .filter(to -> isBetter(voter, from, to))
            .toList();
    Set<String> reachable = reachable(voter);
    // The others must keep the quorum, and the pod must be able to return if no node has room.
    boolean mayRestart = situation.voterCount() >= 3 && from.usableSince().isPresent();
    List<String> byRestart = best(voter, better, to -> mayRestart && reachable.contains(to.name()));
    if (!byRestart.isEmpty()) {
      return Optional.of(new Move(voter, byRestart, true));
    }
    return better.isEmpty()
        ? Optional.empty()
        : Optional.of(new Move(voter, best(voter, better, _ -> true), false));
  }

  private List<String> best(MemberView voter, List<Node> better, Predicate<Node> allowed) {
    long least =
        better.stream().filter(allowed).mapToLong(to -> crowding(voter, to)).min().orElse(0);
    return better.stream()
        .filter(allowed.and(to -> crowding(voter, to) == least))
        .map(Node::name)
        .sorted()
        .limit(TARGETS_MAX)
        .toList();
  }

  /** A node without a label may be in any domain, so that label alone never justifies a move. */
  private boolean isBetter(MemberView voter, Node from, Node to) {
    return keys.stream().allMatch(key -> sharing(voter, to, key) <= sharing(voter, from, key))
        && keys.stream()
            .anyMatch(key ->
                domain(to, key).isPresent() && sharing(voter, to, key) < sharing(voter, from, key));
  }

  private long crowding(MemberView member, Node node) {
    return keys.stream().mapToLong(key -> sharing(member, node, key)).sum();
  }

  /** Counts the voters other than this member that are in the node's domain. */
  private long sharing(MemberView member, Node node, String key) {
    Optional<String> domain = domain(node, key);
    return situation.voters().stream()
        .filter(other -> domain.isPresent() && !other.name().equals(member.name()))
        .filter(other -> nodeOf(other).flatMap(its -> domain(its, key)).equals(domain))
        .count();
  }

  private static Optional<String> domain(Node node, String key) {
    return key.equals(Spread.HOST)
        ? Optional.of(node.name())
        : Optional.ofNullable(node.labels().get(key));
  }

  private Optional<Node> nodeOf(MemberView member) {
    return member.pod().map(pod -> nodes.get(pod.node()));
  }
}
