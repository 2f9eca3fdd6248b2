package io.kvorum.operator.cluster.member;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeAffinityBuilder;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.NodeSelectorTermBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodAffinityTerm;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PreferredSchedulingTerm;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraintBuilder;
import io.fabric8.kubernetes.api.model.WeightedPodAffinityTerm;
import io.fabric8.kubernetes.api.model.WeightedPodAffinityTermBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.PodTemplate;
import io.kvorum.operator.crd.SpreadSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Names;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tells the scheduler how to spread the members. The defaults are not part of the template hash,
 * because they matter only at the moment when a pod is scheduled.
 */
public final class Spread {
  public static final String HOST = "kubernetes.io/hostname";
  public static final String ZONE = "topology.kubernetes.io/zone";
  public static final List<String> DEFAULT_KEYS = List.of(HOST, ZONE);

  private static final int WEIGHT = 100;

  private Spread() {}

  /** Returns the user's constraints, or else the default ones by zone and by host. */
  static List<TopologySpreadConstraint> constraints(KvorumCluster cluster, boolean hostsRequired) {
    List<TopologySpreadConstraint> own =
        cluster.getSpec().podTemplate().topologySpreadConstraints();
    if (!own.isEmpty()) {
      return own;
    }
    String name = cluster.getMetadata().getName();
    boolean even = hostsRequired && requiredKeys(cluster.getSpec()).isEmpty();
    return List.of(constraint(name, ZONE, false), constraint(name, HOST, even));
  }

  /** Returns the node labels by which {@code spread.require} makes the spread mandatory. */
  public static List<String> requiredKeys(KvorumClusterSpec spec) {
    if (spec.spread() == null || spec.spread().require() == null) {
      return List.of();
    }
    return spec.spread().require() == SpreadSpec.Domain.ZONE ? DEFAULT_KEYS : List.of(HOST);
  }

  /** Whether the pod has no rule about hosts that a {@link #limit} could contradict. */
  public static boolean leavesHostsOpen(Pod pod) {
    return affinity(pod).getPodAffinity() == null
        && pod.getSpec().getTopologySpreadConstraints().stream().noneMatch(c -> isHard(c, HOST));
  }

  /**
   * Keeps the pod out of each domain that has as many members as the cluster can lose.
   *
   * <p>With as many minDomains as members, the scheduler measures the skew from zero. A maxSkew of
   * 1 would instead keep members from restarting in the remaining zones when one zone is lost.
   */
  public static void limit(Pod pod, KvorumCluster cluster, String key) {
    int replicas = cluster.getSpec().replicas();
    TopologySpreadConstraint limit = constraint(cluster.getMetadata().getName(), key, true);
    limit.setMaxSkew(Math.max(1, (replicas - 1) / 2));
    limit.setMinDomains(Math.max(1, replicas));
    // A member also counts if this pod could not run on its node.
    limit.setNodeTaintsPolicy("Ignore");
    limit.setNodeAffinityPolicy("Ignore");
    if (Names.VOTER.equals(pod.getMetadata().getLabels().get(ClusterKeys.ROLE.name()))) {
      // A pending learner may take the place of a voter that restarts, and must not lock it out.
      limit.getLabelSelector().getMatchLabels().put(ClusterKeys.ROLE.name(), Names.VOTER);
    }
    pod.getSpec().getTopologySpreadConstraints().removeIf(other -> isHard(other, key));
    pod.getSpec().getTopologySpreadConstraints().add(limit);
  }

  private static boolean isHard(TopologySpreadConstraint one, String key) {
    return key.equals(one.getTopologyKey()) && "DoNotSchedule".equals(one.getWhenUnsatisfiable());
  }

  /** Returns the node labels by which the members are spread. */
  public static List<String> topologyKeys(PodTemplate template) {
    List<String> keys = new ArrayList<>(DEFAULT_KEYS);
    template.topologySpreadConstraints().forEach(one -> keys.add(one.getTopologyKey()));
    if (template.affinity() != null && template.affinity().getPodAntiAffinity() != null) {
      var apart = template.affinity().getPodAntiAffinity();
      Stream.concat(
              apart.getRequiredDuringSchedulingIgnoredDuringExecution().stream(),
              apart.getPreferredDuringSchedulingIgnoredDuringExecution().stream()
                  .flatMap(weighted -> Stream.ofNullable(weighted.getPodAffinityTerm())))
          .map(PodAffinityTerm::getTopologyKey)
          .forEach(keys::add);
    }
    return keys.stream().flatMap(Stream::ofNullable).distinct().toList();
  }

  /**
   * Adapts the default constraints to nodes of which some have no zone label.
   *
   * <p>The scheduler gives the lowest spread score to a node that lacks the key of any
   * ScheduleAnyway constraint. The zone constraint would therefore disable the host constraint, and
   * make an occupied node with a zone look better than a free one without. A preferred
   * anti-affinity takes its place, because there a missing label costs nothing.
   */
  public static Pod forUnlabelledNodes(Pod pod, KvorumCluster cluster) {
    if (!cluster.getSpec().podTemplate().topologySpreadConstraints().isEmpty()) {
      return pod;
    }
    Pod adapted = new PodBuilder(pod).build();
    adapted.getSpec().getTopologySpreadConstraints().removeIf(c -> c.getTopologyKey().equals(ZONE));
    Affinity own = affinity(pod);
    if (own.getPodAffinity() == null) {
      String name = cluster.getMetadata().getName();
      adapted
          .getSpec()
          .setAffinity(
              new AffinityBuilder(own)
                  .editOrNewPodAntiAffinity()
                  .addToPreferredDuringSchedulingIgnoredDuringExecution(
                      apart(name, HOST), apart(name, ZONE))
                  .endPodAntiAffinity()
                  .build());
    }
    return adapted;
  }

  /**
   * Steers a pod to some hosts or zones, within the limits of its own node affinity.
   *
   * @param required whether the pod stays pending if none of them can take it
   */
  public static Pod towards(Pod pod, String key, List<String> values, boolean required) {
    NodeSelectorRequirement there = new NodeSelectorRequirement(key, "In", values);
    Affinity affinity = affinity(pod);
    NodeAffinity nodes = new NodeAffinityBuilder(affinity.getNodeAffinity()).build();
    if (required) {
      NodeSelector own = nodes.getRequiredDuringSchedulingIgnoredDuringExecution();
      List<NodeSelectorTerm> terms =
          own == null ? List.of(new NodeSelectorTerm()) : own.getNodeSelectorTerms();
      nodes.setRequiredDuringSchedulingIgnoredDuringExecution(
          new NodeSelector(terms.stream().map(term -> with(term, there)).toList()));
    } else {
      nodes =
          new NodeAffinityBuilder(nodes)
              .addToPreferredDuringSchedulingIgnoredDuringExecution(
                  new PreferredSchedulingTerm(with(new NodeSelectorTerm(), there), WEIGHT))
              .build();
    }
    Pod steered = new PodBuilder(pod).build();
    steered.getSpec().setAffinity(new AffinityBuilder(affinity).withNodeAffinity(nodes).build());
    return steered;
  }

  private static NodeSelectorTerm with(NodeSelectorTerm term, NodeSelectorRequirement more) {
    return new NodeSelectorTermBuilder(term).addToMatchExpressions(more).build();
  }

  private static Affinity affinity(Pod pod) {
    return pod.getSpec().getAffinity() == null ? new Affinity() : pod.getSpec().getAffinity();
  }

  private static WeightedPodAffinityTerm apart(String cluster, String key) {
    return new WeightedPodAffinityTermBuilder()
        .withWeight(WEIGHT)
        .withNewPodAffinityTerm()
        .withTopologyKey(key)
        .withNewLabelSelector()
        .withMatchLabels(Map.of(ClusterKeys.CLUSTER.name(), cluster))
        .endLabelSelector()
        .endPodAffinityTerm()
        .build();
  }

  private static TopologySpreadConstraint constraint(String cluster, String key, boolean required) {
    return new TopologySpreadConstraintBuilder()
        .withMaxSkew(1)
        .withTopologyKey(key)
        .withWhenUnsatisfiable(required ? "DoNotSchedule" : "ScheduleAnyway")
        .withNodeTaintsPolicy("Honor")
        .withNewLabelSelector()
        .withMatchLabels(Map.of(ClusterKeys.CLUSTER.name(), cluster))
        .endLabelSelector()
        .build();
  }
}
