package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.RollingUpdateDeployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.kvorum.operator.injection.repair.Replacement;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.users.identity.Declaration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks the pod template of a workload, because refusing a pod comes too late if its controller
 * has stopped the old one first.
 *
 * <p>Every other change is only warned about. A deployment tool that stops at a refusal would never
 * apply the KvorumCluster that the template waits for.
 *
 * @param allowed whether the workload may be stored
 * @param messages the reasons for a refusal, or else warnings
 */
public record TemplateCheck(boolean allowed, List<String> messages) {

  /**
   * Checks a Deployment, StatefulSet, DaemonSet or CronJob. The lookups may throw.
   *
   * @param stored the workload before the change, or empty for a new one
   */
  public static TemplateCheck of(
      HasMetadata workload,
      Optional<HasMetadata> stored,
      InjectionContext facts,
      Defaults defaults) {
    Optional<Pod> before = stored.flatMap(TemplateCheck::pod);
    boolean forced = stored.filter(old -> forcesRollout(old, workload)).isPresent();
    Optional<Pod> changed = pod(workload).filter(pod -> forced || !before.equals(Optional.of(pod)));
    if (changed.filter(RunningPods::asksForAgent).isEmpty()) {
      return new TemplateCheck(true, List.of());
    }
    Pod next = changed.get();
    return switch (decide(next, facts, defaults)) {
      case Outcome.Present() -> new TemplateCheck(true, List.of());
      case Outcome.Patched patched -> new TemplateCheck(true, patched.warnings());
      case Outcome.Refused(List<String> reasons)
          when before.isPresent()
              && losesPods(workload, before.get(), next, forced, facts, defaults) ->
          new TemplateCheck(false, reasons);
      case Outcome.Refused(List<String> reasons) ->
          new TemplateCheck(
              true,
              reasons.stream().map(why -> "new pods can get no kvorum-agent: " + why).toList());
    };
  }

  /** Returns whether a Deployment whose new pods are refused gets another strategy. */
  private static boolean forcesRollout(HasMetadata stored, HasMetadata workload) {
    return stored instanceof Deployment old
        && workload instanceof Deployment next
        && !Objects.equals(old.getSpec().getStrategy(), next.getSpec().getStrategy())
        && old.getStatus() != null
        && old.getStatus().getConditions().stream()
            .anyMatch(one -> one.getType().equals("ReplicaFailure"));
  }

  private static boolean losesPods(
      HasMetadata workload,
      Pod before,
      Pod next,
      boolean forced,
      InjectionContext facts,
      Defaults defaults) {
    // If pods of the old template have agents despite its mistakes, another webhook corrects them.
    List<String> mistakes = Injection.mistakes(next, defaults);
    if (!forced
        && !mistakes.isEmpty()
        && Injection.mistakes(before, defaults).containsAll(mistakes)) {
      return false;
    }
    if (workload instanceof CronJob) {
      return decide(before, facts, defaults) instanceof Outcome.Patched;
    }
    if (workload instanceof Deployment deployment
        && deployment.getSpec().getStrategy().getRollingUpdate() != null) {
      // A workload that begins to use Kvorum often comes together with its cluster.
      boolean clusterMayFollow =
          mistakes.isEmpty()
              && !RunningPods.asksForAgent(before)
              && Declaration.of(next.getMetadata(), next.getMetadata().getNamespace())
                  .filter(asked -> facts.cluster(asked.cluster()).isEmpty())
                  .isPresent();
      if (clusterMayFollow || startsFirst(deployment)) {
        return false;
      }
    }
    return RunningPods.wouldLosePod(workload, next, facts);
  }

  /** Kubernetes rounds a share of unavailable pods down, and a surge up. */
  private static boolean startsFirst(Deployment deployment) {
    RollingUpdateDeployment update = deployment.getSpec().getStrategy().getRollingUpdate();
    long replicas = deployment.getSpec().getReplicas();
    return hundredths(update.getMaxUnavailable(), replicas) < 100
        && hundredths(update.getMaxSurge(), replicas) > 0;
  }

  /** The API server validates the value only after this check. */
  private static long hundredths(IntOrString pods, long replicas) {
    String text = String.valueOf(pods.getValue());
    long number = text.matches("[0-9]{1,9}%?") ? Long.parseLong(text.replace("%", "")) : 0;
    return number * (text.endsWith("%") ? replicas : 100);
  }

  private static Outcome decide(Pod pod, InjectionContext facts, Defaults defaults) {
    return Injection.decide(pod, pod.getMetadata().getNamespace(), facts, defaults);
  }

  private static Optional<Pod> pod(HasMetadata workload) {
    PodTemplateSpec template =
        switch (workload) {
          case Deployment deployment -> deployment.getSpec().getTemplate();
          case StatefulSet set -> set.getSpec().getTemplate();
          case DaemonSet set -> set.getSpec().getTemplate();
          case CronJob job -> job.getSpec().getJobTemplate().getSpec().getTemplate();
          default -> null;
        };
    return Optional.ofNullable(template).map(found -> Replacement.from(workload, found));
  }
}
