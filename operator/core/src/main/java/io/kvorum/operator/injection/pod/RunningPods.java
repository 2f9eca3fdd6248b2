package io.kvorum.operator.injection.pod;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.LabelSelectorBuilder;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.ReplicaSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kvorum.operator.injection.repair.AgentRepair;
import io.kvorum.operator.injection.repair.AgentState;
import io.kvorum.operator.injection.repair.Replacement;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.CredentialChoice;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.ServedTemplates;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides from the other pods of its workload whether a pod may start without its agent.
 *
 * <ol>
 *   <li>A pod without a controller, or of a new Job, may not, because nothing would repair it.
 *   <li>A pod may replace a stopping pod of its controller that lacks its agent too.
 *   <li>A pod may if its template has had agents, so that a cause outside the workload blocks no
 *       scale-up, drain or rollback.
 *   <li>Otherwise it may not while a ready pod has what it asks for, because it could replace that.
 *   <li>A workload without such a pod has nothing to lose, and may have run without agents before.
 * </ol>
 */
public final class RunningPods {
  private RunningPods() {}

  /** Returns whether the pod may be created without an agent. The lookup of pods may throw. */
  public static boolean admitWithoutAgent(Pod pod, String namespace, InjectionContext facts) {
    Optional<OwnerReference> reference = AgentRepair.controller(pod);
    if (reference.isEmpty() || Injection.isStatic(pod)) {
      // The kubelet runs a static pod anyway, and a refusal would only hide it.
      return Injection.isStatic(pod);
    }
    Optional<HasMetadata> controller = facts.controller(namespace, reference.get());
    List<Pod> others = ofWorkload(pod, facts.pods(namespace, selector(controller)));
    if (others.isEmpty() && controller.orElse(null) instanceof Job job) {
      return !job.getMetadata().getOwnerReferences().isEmpty()
          || (job.getStatus() != null && job.getStatus().getFailed() != null);
    }
    if (others.isEmpty() && isJob(reference.get())) {
      // The Job could not be read, and may be new. Its controller tries again.
      return false;
    }
    return others.stream().noneMatch(RunningPods::isComplete)
        || others.stream()
            .filter(other ->
                lacksAgent(other)
                    ? other.isMarkedForDeletion()
                    : sharesTemplate(other, reference.get()))
            .flatMap(other -> AgentRepair.controller(other).stream())
            .anyMatch(owner -> owner.getUid().equals(reference.get().getUid()))
        || ServedTemplates.hash(pod)
            .filter(served(pod, namespace, others, facts)::contains)
            .isPresent();
  }

  /** A Job and a ReplicaSet replace no pod because of its template, and need not have a hash. */
  private static boolean sharesTemplate(Pod other, OwnerReference controller) {
    return AgentContainer.isIn(other)
        && (isJob(controller) || controller.getKind().equals("ReplicaSet"));
  }

  /** Returns the hashes of the workload's templates that have had agents. */
  private static List<String> served(
      Pod pod, String namespace, List<Pod> others, InjectionContext facts) {
    Optional<Secret> secret =
        Declaration.of(pod.getMetadata(), namespace)
            .flatMap(asked ->
                CredentialChoice.of(pod, asked, facts::agentSecret, _ -> Optional.empty())
                    .secret());
    return ServedTemplates.of(secret, others.stream().filter(AgentContainer::isIn).toList());
  }

  /** Returns whether the workload has a pod to lose to this one, whose template is no rollback. */
  static boolean wouldLosePod(HasMetadata workload, Pod next, InjectionContext facts) {
    String namespace = workload.getMetadata().getNamespace();
    LabelSelector selector = selector(Optional.of(workload));
    List<Pod> pods = ofWorkload(next, facts.pods(namespace, selector));
    if (pods.stream().noneMatch(RunningPods::isComplete)) {
      return false;
    }
    // The pods of a StatefulSet have the name of their ControllerRevision as their hash.
    return facts.revisions(workload, selector).stream()
        .filter(revision -> Replacement.from(workload, template(revision)).equals(next))
        .map(revision -> ServedTemplates.hash(revision).orElse(revision.getMetadata().getName()))
        .noneMatch(served(next, namespace, pods, facts)::contains);
  }

  /** Returns the template of a ReplicaSet or a ControllerRevision as its workload had it. */
  private static PodTemplateSpec template(HasMetadata revision) {
    JsonNode whole = KubernetesJson.mapper().valueToTree(revision);
    JsonNode stored =
        whole.at(revision instanceof ReplicaSet ? "/spec/template" : "/data/spec/template");
    ObjectNode template =
        stored instanceof ObjectNode object ? object : KubernetesJson.mapper().createObjectNode();
    template.withObject("/metadata/labels").remove(ServedTemplates.TEMPLATE_HASH);
    return KubernetesJson.mapper().convertValue(template.without("$patch"), PodTemplateSpec.class);
  }

  private static boolean isJob(OwnerReference owner) {
    return "batch/v1".equals(owner.getApiVersion()) && "Job".equals(owner.getKind());
  }

  private static boolean isComplete(Pod pod) {
    return !lacksAgent(pod)
        && AgentState.ready(pod)
        && !pod.isMarkedForDeletion()
        && !Set.of("Succeeded", "Failed").contains(AgentState.phase(pod));
  }

  private static boolean lacksAgent(Pod pod) {
    return asksForAgent(pod) && !AgentContainer.isIn(pod);
  }

  static boolean asksForAgent(Pod pod) {
    String cluster =
        pod.getMetadata().getLabels().getOrDefault(InjectionKeys.INJECT.name(), "false");
    return !cluster.equalsIgnoreCase("false");
  }

  /** Selects the pods of all revisions, or all that ask for an agent if the kind is unknown. */
  private static LabelSelector selector(Optional<HasMetadata> controller) {
    LabelSelector own =
        switch (controller.orElse(null)) {
          case Deployment deployment -> deployment.getSpec().getSelector();
          case ReplicaSet set -> set.getSpec().getSelector();
          case StatefulSet set -> set.getSpec().getSelector();
          case DaemonSet set -> set.getSpec().getSelector();
          case Job job -> job.getSpec().getSelector();
          case null, default -> null;
        };
    if (own == null) {
      return new LabelSelectorBuilder()
          .addToMatchExpressions(
              new LabelSelectorRequirement(InjectionKeys.INJECT.name(), "Exists", List.of()))
          .build();
    }
    LabelSelector all = new LabelSelectorBuilder(own).build();
    all.getMatchLabels().keySet().removeIf(label -> label.endsWith(ServedTemplates.TEMPLATE_HASH));
    return all;
  }

  private static List<Pod> ofWorkload(Pod pod, List<Pod> selected) {
    return selected.stream().filter(other -> workload(other).equals(workload(pod))).toList();
  }

  /** Returns the name of the pod's controller without the hash of its revision. */
  private static String workload(Pod pod) {
    String name = AgentRepair.controller(pod).map(OwnerReference::getName).orElse("");
    for (Map.Entry<String, String> label : pod.getMetadata().getLabels().entrySet()) {
      if (label.getKey().endsWith(ServedTemplates.TEMPLATE_HASH)
          && name.endsWith("-" + label.getValue())) {
        return name.substring(0, name.length() - label.getValue().length() - 1);
      }
    }
    return name;
  }
}
