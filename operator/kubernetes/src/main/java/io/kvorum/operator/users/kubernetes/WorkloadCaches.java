package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.identity.Workload;
import java.util.List;
import java.util.Optional;

/** What informers have seen of workloads, possibly a moment ago: Secrets are made under names that only one can have, and changed in the version that was read. */
public interface WorkloadCaches {
  /** All pods that ask for an agent, of any cluster. They lack most fields: see ReducedObjects. */
  List<Pod> agentPods();

  List<Pod> agentPods(ClusterRef cluster);

  List<Secret> agentSecrets(ClusterRef cluster);

  /** The workload's Secret, whichever cluster it is for. */
  Optional<Secret> agentSecret(Workload workload);
}
