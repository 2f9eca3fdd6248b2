package io.kvorum.operator.cluster.kubernetes.placement;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.Taint;
import io.kvorum.operator.cluster.kubernetes.state.Surroundings;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.crd.PodTemplate;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import java.util.List;
import java.util.Map;

/** Repeats those checks of the scheduler that need only the node and the pod template. */
final class NodeFilter {
  private NodeFilter() {}

  /**
   * Whether a member may be moved to the node. A cordon and a taint with the effect
   * PreferNoSchedule rule it out too, even where the scheduler would accept them.
   */
  static boolean accepts(Node node, PodTemplate template, Defaults defaults) {
    NodeState state = Surroundings.node(node, template.tolerations());
    Map<String, String> labels = node.getMetadata().getLabels();
    Affinity affinity = template.affinity();
    return state.ready()
        && !state.cordoned()
        && !node.isMarkedForDeletion()
        && (node.getSpec() == null
            || node.getSpec().getTaints().stream().allMatch(taint -> tolerates(template, taint)))
        && labels.entrySet().containsAll(template.nodeSelector().entrySet())
        && labels.entrySet().containsAll(Images.nodes(template.nodeSelector(), defaults).entrySet())
        && template.topologySpreadConstraints().stream()
            .filter(constraint -> "DoNotSchedule".equals(constraint.getWhenUnsatisfiable()))
            .allMatch(constraint -> labels.containsKey(constraint.getTopologyKey()))
        && (affinity == null
            || affinity.getNodeAffinity() == null
            || matches(
                node,
                affinity.getNodeAffinity().getRequiredDuringSchedulingIgnoredDuringExecution()));
  }

  private static boolean tolerates(PodTemplate template, Taint taint) {
    return template.tolerations().stream().anyMatch(one -> Surroundings.tolerates(one, taint));
  }

  /** Whether the node matches one of the terms. A null selector matches every node. */
  static boolean matches(Node node, NodeSelector selector) {
    return selector == null
        || selector.getNodeSelectorTerms().stream().anyMatch(term -> matches(node, term));
  }

  private static boolean matches(Node node, NodeSelectorTerm term) {
    Map<String, String> fields = Map.of("metadata.name", node.getMetadata().getName());
    return !(term.getMatchExpressions().isEmpty() && term.getMatchFields().isEmpty())
        && term.getMatchExpressions().stream()
            .allMatch(one -> holds(one, node.getMetadata().getLabels()))
        && term.getMatchFields().stream().allMatch(one -> holds(one, fields));
  }

  private static boolean holds(NodeSelectorRequirement requirement, Map<String, String> labels) {
    String value = labels.get(String.valueOf(requirement.getKey()));
    List<String> values = requirement.getValues();
    return switch (String.valueOf(requirement.getOperator())) {
      case "In" -> value != null && values.contains(value);
      case "NotIn" -> value == null || !values.contains(value);
      case "Exists" -> value != null;
      case "DoesNotExist" -> value == null;
      case "Gt" -> compare(value, values) > 0;
      case "Lt" -> compare(value, values) < 0;
      default -> false;
    };
  }

  /** Returns 0 unless both are integers, so that neither Gt nor Lt holds. */
  private static int compare(String value, List<String> values) {
    try {
      return values.size() == 1
          ? Long.compare(Long.parseLong(value), Long.parseLong(values.getFirst()))
          : 0;
    } catch (NumberFormatException e) {
      return 0;
    }
  }
}
