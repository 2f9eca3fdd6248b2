package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The workload whose credentials a new pod gets, and its Secret if that exists. */
public record CredentialChoice(Workload workload, Optional<Secret> secret) {
  /** Makes at most two lookups, because the webhook has no time for more. */
  public static CredentialChoice of(
      Pod pod,
      Declaration asked,
      Function<Workload, Optional<Secret>> secrets,
      Function<String, Optional<Job>> jobs) {
    String namespace = asked.namespace();
    ClusterRef cluster = asked.cluster();
    Workload plain = Workload.of(pod, namespace);
    Optional<OwnerReference> job =
        batch("Job", pod.getMetadata().getOwnerReferences())
            .filter(owner -> Boolean.TRUE.equals(owner.getController()))
            .findFirst();
    if (job.isPresent()) {
      // Not every version of kubectl create job --from marks the CronJob as the controller.
      Workload workload =
          jobs.apply(plain.name())
              .filter(found -> found.getMetadata().getUid().equals(job.get().getUid()))
              .flatMap(
                  found -> batch("CronJob", found.getMetadata().getOwnerReferences()).findFirst())
              .map(owner -> WorkloadScope.CRONJOB.workload(namespace, owner.getName(), cluster))
              .orElseGet(() -> WorkloadScope.JOB.workload(namespace, plain.name(), cluster));
      return new CredentialChoice(workload, secrets.apply(workload));
    }
    Optional<Secret> first = secrets.apply(plain);
    if (first.isPresent() && AgentSecret.cluster(first.get()).orElse(cluster).equals(cluster)) {
      return new CredentialChoice(plain, first);
    }
    Workload scoped = WorkloadScope.CLUSTER.workload(namespace, plain.name(), cluster);
    Optional<Secret> second = secrets.apply(scoped);
    return new CredentialChoice(first.isEmpty() && second.isEmpty() ? plain : scoped, second);
  }

  private static Stream<OwnerReference> batch(String kind, List<OwnerReference> owners) {
    return owners.stream()
        .filter(owner -> kind.equals(owner.getKind()) && "batch/v1".equals(owner.getApiVersion()));
  }
}
