package io.kvorum.operator;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.NodeCondition;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumMember;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Reduces the objects of informers while they are parsed, so that no page of a list holds them
 * whole. An item store cannot do this: the SDK shares it between the informers of all namespaces,
 * which then remove each other's objects.
 */
public final class ReducedObjects {
  private ReducedObjects() {}

  @JsonIgnoreProperties("managedFields")
  private interface WithoutManagedFields {}

  @JsonIncludeProperties("metadata")
  private interface OnlyMetadata {}

  @JsonIncludeProperties({"conditions", "type", "status"})
  private interface OnlyConditions {}

  /** What the credentials of a workload and the repair of its agents depend on. */
  @JsonIncludeProperties({
    "initContainers", "containers", "volumes", "imagePullSecrets",
    "name", "image", "imagePullPolicy", "args",
    "resources", "phase", "conditions", "initContainerStatuses",
    "containerStatuses", "started", "restartCount", "state",
    "waiting", "terminated"
  })
  private interface AgentFields {}

  @JsonDeserialize(converter = SharedParts.class)
  private interface AgentPod {}

  /** The pods of a workload share their equal parts, so no reader may change them. */
  private static final class SharedParts extends StdConverter<Pod, Pod> {
    private final Map<Object, WeakReference<Object>> parts = new WeakHashMap<>();

    @Override
    public Pod convert(Pod pod) {
      ObjectMeta about = pod.getMetadata();
      about.getAnnotations().keySet().removeIf(key -> !key.startsWith(Api.GROUP + "/"));
      about.setAnnotations(shared(about.getAnnotations()));
      about.setLabels(shared(about.getLabels()));
      about.setOwnerReferences(shared(about.getOwnerReferences()));
      if (pod.getSpec() != null) { // The bookmark of a watch may have none.
        pod.getSpec().getVolumes().removeIf(volume -> volume.getSecret() == null);
      }
      pod.setSpec(shared(pod.getSpec()));
      pod.setStatus(shared(pod.getStatus()));
      return pod;
    }

    @SuppressWarnings("unchecked") // Equal parts have the same type.
    private synchronized <T> T shared(T part) {
      Object known = parts.computeIfAbsent(part, WeakReference::new).get();
      return known == null ? part : (T) known;
    }
  }

  /** Returns the serialization for the informers of nodes and of the clusters' objects. */
  public static KubernetesSerialization ofClusters() {
    ObjectMapper mapper =
        new ObjectMapper()
            .addMixIn(ObjectMeta.class, WithoutManagedFields.class)
            .addMixIn(NodeStatus.class, OnlyConditions.class)
            .addMixIn(NodeCondition.class, OnlyConditions.class)
            .addMixIn(PersistentVolume.class, OnlyMetadata.class)
            .addMixIn(KvorumMember.class, OnlyMetadata.class);
    Informers.APPLIED.forEach(kind -> mapper.addMixIn(kind, OnlyMetadata.class));
    return new KubernetesSerialization(mapper, true);
  }

  /** Returns the serialization for the informer of injected pods. */
  public static KubernetesSerialization ofAgentPods() {
    return new KubernetesSerialization(
        new ObjectMapper()
            .addMixIn(ObjectMeta.class, WithoutManagedFields.class)
            .addMixIn(Pod.class, AgentPod.class)
            .addMixIn(PodSpec.class, AgentFields.class)
            .addMixIn(Container.class, AgentFields.class)
            .addMixIn(PodStatus.class, AgentFields.class)
            .addMixIn(PodCondition.class, OnlyConditions.class)
            .addMixIn(ContainerStatus.class, AgentFields.class)
            .addMixIn(ContainerState.class, AgentFields.class),
        true);
  }
}
