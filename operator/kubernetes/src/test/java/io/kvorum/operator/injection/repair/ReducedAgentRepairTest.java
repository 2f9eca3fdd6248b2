package io.kvorum.operator.injection.repair;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.shared.kubernetes.ReducedObjects;
import java.util.HashMap;
import java.util.Map;

/** Every repair is decided the same way from the pods that the informer keeps. */
class ReducedAgentRepairTest extends AgentRepairTest {
  private static final KubernetesSerialization REDUCING = ReducedObjects.ofAgentPods();

  private final Map<Pod, Pod> reduced = new HashMap<>();

  @Override
  Pod cached(Pod whole) {
    return reduced.computeIfAbsent(whole, REDUCING::clone);
  }
}
