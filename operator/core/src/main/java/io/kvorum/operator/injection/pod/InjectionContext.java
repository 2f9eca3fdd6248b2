package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.LimitRange;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.identity.Workload;
import java.util.List;
import java.util.Optional;

/** The Kubernetes objects that injecting an agent into a pod depends on. */
@FunctionalInterface
public interface InjectionContext {

  /** Returns the cluster if it exists and this operator manages it. The lookup may throw. */
  Optional<KvorumCluster> cluster(ClusterRef asked);

  /** Returns the namespace's LimitRanges, or none if they cannot be read. */
  default List<LimitRange> limitRanges(String namespace) {
    return List.of();
  }

  /** Returns the DNS settings that the kubelet gives to pods. */
  default ClusterDns clusterDns() {
    return ClusterDns.UNKNOWN;
  }

  /** Returns the Secret with the name of the workload's, or empty if it cannot be read. */
  default Optional<Secret> agentSecret(Workload workload) {
    return Optional.empty();
  }

  /** Returns the owner, or empty if it cannot be read or is of a kind that is not known. */
  default Optional<HasMetadata> controller(String namespace, OwnerReference reference) {
    return Optional.empty();
  }

  /** Returns a bounded number of the selected pods. The lookup may throw. */
  default List<Pod> pods(String namespace, LabelSelector selector) {
    return List.of();
  }

  /**
   * Returns a bounded number of the workload's ReplicaSets or ControllerRevisions, or none if they
   * cannot be read.
   */
  default List<? extends HasMetadata> revisions(HasMetadata workload, LabelSelector selector) {
    return List.of();
  }

  /** Returns the Job, or empty if it cannot be read. */
  default Optional<Job> job(String namespace, String name) {
    return Optional.empty();
  }
}
