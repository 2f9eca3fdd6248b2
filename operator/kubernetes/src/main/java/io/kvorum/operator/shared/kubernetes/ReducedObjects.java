package io.kvorum.operator.shared.kubernetes;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.std.StringDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.NodeCondition;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumMember;
import java.io.IOException;
import java.util.List;

/**
 * Reduces the objects of informers while they are parsed, so that no page of a list holds them
 * whole. An item store cannot do this: the SDK shares it between the informers of all namespaces,
 * which then remove each other's objects.
 */
public final class ReducedObjects {
  private ReducedObjects() {}

  @JsonIgnoreProperties({"managedFields", "fieldsV1"})
  private interface Unmanaged {}

  @JsonIncludeProperties("metadata")
  private interface OnlyMetadata {}

  /** What is read of an injected pod's spec and status, and of a node's status. */
  @JsonIncludeProperties({
    "initContainers", "containers", "volumes", "imagePullSecrets",
    "name", "image", "imagePullPolicy", "args",
    "resources", "phase", "conditions", "initContainerStatuses",
    "containerStatuses", "started", "restartCount", "state",
    "waiting", "terminated", "type", "status"
  })
  private interface UsedFields {}

  private static void reduceAgentPod(Object part) {
    if (part instanceof ObjectMeta about) {
      about.getAnnotations().keySet().removeIf(key -> !key.startsWith(Api.GROUP + "/"));
    } else if (part instanceof PodSpec spec) {
      spec.getVolumes().removeIf(volume -> volume.getSecret() == null);
    }
  }

  private static ObjectMapper sharing(SharedParts parts) {
    return mapper(false).registerModule(new SimpleModule().setDeserializerModifier(parts));
  }

  @SuppressWarnings("serial")
  private static final class Interned extends StringDeserializer {
    @Override
    public String deserialize(JsonParser json, DeserializationContext context) throws IOException {
      return super.deserialize(json, context).intern();
    }
  }

  private static ObjectMapper mapper(boolean keepsManagers) {
    // By default, each of the hundreds of reconcile threads would keep buffers of its own.
    return new ObjectMapper(
            JsonFactory.builder().recyclerPool(JsonRecyclerPools.newBoundedPool(8)).build())
        .registerModule(new SimpleModule().addDeserializer(String.class, new Interned()))
        .addMixIn(keepsManagers ? ManagedFieldsEntry.class : ObjectMeta.class, Unmanaged.class);
  }

  /** Drops only managedFields, or the lists of fields in them. A status update ignores both. */
  public static KubernetesSerialization ofWholeObjects(boolean keepsManagers) {
    return new KubernetesSerialization(mapper(keepsManagers), true);
  }

  /** Returns the serialization for the informers of the reconcilers' own kinds. */
  public static KubernetesSerialization ofReconciledObjects(Class<?> backupMixIn) {
    var nodes =
        new JsonNodeFactory() {
          @Override
          public TextNode textNode(String text) {
            return super.textNode(text == null ? null : text.intern());
          }
        };
    ObjectMapper mapper = mapper(false).setNodeFactory(nodes);
    return new KubernetesSerialization(mapper.addMixIn(KvorumBackup.class, backupMixIn), true);
  }

  /** Returns the serialization for the informers of nodes and of the clusters' objects. */
  public static KubernetesSerialization ofClusters() {
    ObjectMapper mapper =
        sharing(new SharedParts(_ -> {}))
            .addMixIn(NodeStatus.class, UsedFields.class)
            .addMixIn(NodeCondition.class, UsedFields.class)
            .addMixIn(PersistentVolume.class, OnlyMetadata.class)
            .addMixIn(KvorumMember.class, OnlyMetadata.class);
    Informers.APPLIED.forEach(kind -> mapper.addMixIn(kind, OnlyMetadata.class));
    return new KubernetesSerialization(mapper, true);
  }

  /** Returns the serialization for the informer of injected pods. */
  public static KubernetesSerialization ofAgentPods() {
    ObjectMapper mapper = sharing(new SharedParts(ReducedObjects::reduceAgentPod));
    List.of(PodSpec.class, PodStatus.class, PodCondition.class)
        .forEach(part -> mapper.addMixIn(part, UsedFields.class));
    List.of(Container.class, ContainerStatus.class, ContainerState.class)
        .forEach(part -> mapper.addMixIn(part, UsedFields.class));
    return new KubernetesSerialization(mapper, true);
  }
}
