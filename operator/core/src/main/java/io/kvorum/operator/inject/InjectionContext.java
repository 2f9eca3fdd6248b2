package io.kvorum.operator.inject;

import io.fabric8.kubernetes.api.model.LimitRange;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.workload.Declaration.ClusterRef;
import io.kvorum.operator.workload.Workload;
import java.util.List;
import java.util.Optional;

/** What has to be known of a pod's surroundings to give it an agent. */
@FunctionalInterface
public interface InjectionContext {

  /** The cluster, if there is one and this operator looks after it; may fail. */
  Optional<KvorumCluster> cluster(ClusterRef asked);

  /** Those of a namespace, as far as they can be read. */
  default List<LimitRange> limitRanges(String namespace) {
    return List.of();
  }

  /**
   * The installation's defaults, with the image that the cluster's members last served with: a new
   * one may not exist.
   */
  default Defaults images(KvorumCluster cluster, Defaults installation) {
    return installation;
  }

  /**
   * Whether a Secret that the operator did not create is known to have the name of the workload's.
   */
  default boolean secretTaken(Workload workload) {
    return false;
  }
}
