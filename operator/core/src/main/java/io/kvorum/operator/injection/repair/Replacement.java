package io.kvorum.operator.injection.repair;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.ReplicaSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobStatus;
import io.fabric8.kubernetes.api.model.batch.v1.PodFailurePolicyRule;
import java.util.Objects;

/** What a pod's controller would do after the pod's eviction. */
public sealed interface Replacement {
  /** The default of a Job's {@code spec.backoffLimit}. */
  int BACKOFF_LIMIT = 6;

  /** The controller would create this pod. */
  record NewPod(Pod pod) implements Replacement {}

  /** The pod must stay, for this reason. */
  record None(String why) implements Replacement {}

  static Replacement of(Pod pod, HasMetadata controller) {
    return switch (controller) {
      case ReplicaSet set -> new NewPod(from(set, set.getSpec().getTemplate()));
      case DaemonSet set -> new NewPod(from(set, set.getSpec().getTemplate()));
      case StatefulSet set -> new NewPod(withClaims(set, pod));
      case Job _ when !AgentState.phase(pod).equals("Pending") ->
          new None(
              "the operator does not interrupt a running Job; delete the pod if the Job may start"
                  + " again");
      case Job job when !survivesEviction(job) ->
          new None("an eviction could fail its Job; create the Job again");
      case Job job -> new NewPod(from(job, job.getSpec().getTemplate()));
      default -> new None("its controller may not replace it; create the pod again");
    };
  }

  /** An evicted pod counts as a failure of its Job, unless the Job's policy ignores disruptions. */
  private static boolean survivesEviction(Job job) {
    if (job.getSpec().getPodFailurePolicy() != null) {
      return job.getSpec().getPodFailurePolicy().getRules().stream()
          .limit(1)
          .anyMatch(Replacement::ignoresDisruptions);
    }
    JobStatus status = Objects.requireNonNullElseGet(job.getStatus(), JobStatus::new);
    int failed =
        Objects.requireNonNullElse(status.getFailed(), 0)
            + Objects.requireNonNullElse(status.getTerminating(), 0)
            + (status.getUncountedTerminatedPods() == null
                ? 0
                : status.getUncountedTerminatedPods().getFailed().size());
    return job.getSpec().getBackoffLimitPerIndex() == null
        && failed < Objects.requireNonNullElse(job.getSpec().getBackoffLimit(), BACKOFF_LIMIT);
  }

  private static boolean ignoresDisruptions(PodFailurePolicyRule rule) {
    return "Ignore".equals(rule.getAction())
        && rule.getOnPodConditions().stream()
            .anyMatch(
                one -> "DisruptionTarget".equals(one.getType()) && "True".equals(one.getStatus()));
  }

  /** The template of a StatefulSet mounts volumes that the controller adds. */
  private static Pod withClaims(StatefulSet set, Pod present) {
    Pod pod = from(set, set.getSpec().getTemplate());
    for (HasMetadata claim : set.getSpec().getVolumeClaimTemplates()) {
      String name = claim.getMetadata().getName();
      pod.getSpec().getVolumes().removeIf(volume -> volume.getName().equals(name));
      pod.getSpec()
          .getVolumes()
          .add(
              new VolumeBuilder()
                  .withName(name)
                  .withNewPersistentVolumeClaim(name + "-" + present.getMetadata().getName(), null)
                  .build());
    }
    return pod;
  }

  static Pod from(HasMetadata controller, PodTemplateSpec template) {
    return new PodBuilder()
        .withNewMetadataLike(template.getMetadata())
        .withName(null)
        .withGenerateName(controller.getMetadata().getName() + "-")
        .withNamespace(controller.getMetadata().getNamespace())
        .withOwnerReferences(
            new OwnerReferenceBuilder()
                .withApiVersion(controller.getApiVersion())
                .withKind(controller.getKind())
                .withName(controller.getMetadata().getName())
                .withUid(controller.getMetadata().getUid())
                .withController(true)
                .build())
        .endMetadata()
        .withSpec(template.getSpec())
        .build();
  }
}
