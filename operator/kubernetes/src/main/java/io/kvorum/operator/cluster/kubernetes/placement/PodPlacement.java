package io.kvorum.operator.cluster.kubernetes.placement;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.VolumeNodeAffinity;
import io.kvorum.operator.cluster.desired.Budget;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.kubernetes.volume.LocalVolumes;
import io.kvorum.operator.cluster.kubernetes.volume.StorageClasses;
import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.plan.ActionParameters.Destination;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Adapts a member's new pod to the nodes, to its volume, and to a move that is under way. */
public record PodPlacement(KvorumCluster cluster, List<KvorumMember> members, List<Node> nodes) {
  /**
   * Returns the pod with its final spread constraints.
   *
   * @param volume reads the member's PV, if it has one
   */
  public Pod spread(
      Pod pod, KvorumMember member, List<Pod> pods, Supplier<Optional<PersistentVolume>> volume) {
    boolean zoned = nodes.stream().allMatch(node -> label(node, Spread.ZONE) != null);
    Pod spread = zoned ? pod : Spread.forUnlabelledNodes(pod, cluster);
    List<String> keys = Spread.requiredKeys(cluster.getSpec());
    if (keys.isEmpty() && Spread.leavesHostsOpen(pod) && awaitsAutoscaler(member, pods)) {
      keys = List.of(Spread.HOST);
    }
    // A limit cannot move a volume that has data, and would only keep its member from starting.
    Optional<PersistentVolume> data =
        keys.isEmpty() || joins(pod) ? Optional.empty() : volume.get();
    keys.stream()
        .filter(key -> data.isEmpty() || canLeave(data.get(), key))
        .forEach(key -> Spread.limit(spread, cluster, key));
    return spread;
  }

  /**
   * Whether an autoscaler has taken the member's node, and the quorum can wait for another one. A
   * pod that stays pending makes the status forget that node, so the next pod may run anywhere.
   */
  private boolean awaitsAutoscaler(KvorumMember member, List<Pod> pods) {
    String last = member.getStatus() == null ? "" : member.getStatus().nodeName();
    long others =
        pods.stream()
            .filter(pod -> Names.VOTER.equals(ClusterKeys.ROLE.text(pod)))
            .map(Surroundings::pod)
            .filter(pod -> pod.ready() && !pod.terminating())
            .filter(pod -> !pod.member().equals(member.getSpec().memberName()))
            .count();
    return !last.isEmpty()
        && !nodes.isEmpty()
        && others >= Situation.quorum(Budget.voters(members))
        && node(last).map(PodPlacement::isScaledDown).orElse(true);
  }

  private static boolean isScaledDown(Node node) {
    return node.getSpec() != null
        && node.getSpec().getTaints().stream()
            .anyMatch(taint -> Surroundings.DRAINED.contains(taint.getKey()));
  }

  private boolean canLeave(PersistentVolume volume, String key) {
    VolumeNodeAffinity affinity = volume.getSpec().getNodeAffinity();
    if (key.equals(Spread.HOST) || affinity == null) {
      return LocalVolumes.canMove(volume);
    }
    Stream<Node> reachable =
        nodes.stream().filter(node -> NodeFilter.matches(node, affinity.getRequired()));
    return reachable.map(node -> label(node, key)).distinct().count() > 1;
  }

  /** Returns the pod with an affinity to the destination, or nothing if its member stays. */
  public Optional<Pod> steered(Pod pod) {
    return action(pod).flatMap(MoveState::destination).map(to -> steered(pod, to));
  }

  private Pod steered(Pod pod, Destination to) {
    Optional<KvorumMember> leaving =
        members.stream()
            .filter(member -> joins(pod) && member.getStatus() != null)
            .filter(member -> member.getStatus().podUID().equals(to.podUid()))
            .findFirst();
    List<String> zones = values(to, Spread.ZONE, _ -> "");
    // Karpenter provisions no node for a pod that requires certain hosts.
    boolean byZone =
        !zones.contains("")
            && Spread.topologyKeys(cluster.getSpec().podTemplate()).equals(Spread.DEFAULT_KEYS)
            && leaving.filter(member -> !zones.contains(member.getStatus().zone())).isPresent();
    Pod steered =
        byZone
            ? Spread.towards(pod, Spread.ZONE, zones, true)
            : Spread.towards(pod, Spread.HOST, values(to, Spread.HOST, name -> name), joins(pod));
    return leaving
        .map(member -> StorageClasses.ignoring(steered, member.getSpec().memberName()))
        .orElse(steered);
  }

  /** Whether the pod's member is being added. */
  public boolean joins(Pod pod) {
    return action(pod).filter(action -> action.type() == CurrentAction.Type.ADD_MEMBER).isPresent();
  }

  private Optional<CurrentAction> action(Pod pod) {
    return Optional.ofNullable(cluster.known().currentAction())
        .filter(action -> action.member().equals(pod.getMetadata().getName()));
  }

  private List<String> values(Destination to, String key, UnaryOperator<String> fallback) {
    return to.nodes().stream()
        .map(name -> node(name).map(node -> label(node, key)).orElse(fallback.apply(name)))
        .distinct()
        .toList();
  }

  private Optional<Node> node(String name) {
    return nodes.stream().filter(node -> node.getMetadata().getName().equals(name)).findFirst();
  }

  private static String label(HasMetadata object, String key) {
    return object.getMetadata().getLabels().get(key);
  }
}
