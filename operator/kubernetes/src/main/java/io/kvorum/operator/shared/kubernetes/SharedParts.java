package io.kvorum.operator.shared.kubernetes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.NodeSpec;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Consumer;

/** Lets cached objects share their equal parts, so no reader may change them. */
@SuppressWarnings("serial")
public final class SharedParts extends BeanDeserializerModifier {
  private static final Set<Class<?>> TYPES =
      Set.of(
          Container.class,
          ContainerStatus.class,
          EnvVar.class,
          NodeSpec.class,
          NodeStatus.class,
          ObjectMeta.class,
          OwnerReference.class,
          PodCondition.class,
          PodSpec.class,
          PodStatus.class,
          Probe.class,
          ResourceRequirements.class,
          Toleration.class,
          Volume.class,
          VolumeMount.class);

  private final Map<Object, WeakReference<Object>> parts = new WeakHashMap<>();
  private final Consumer<Object> reduce;

  /** The function may remove something from each part before it is shared. */
  public SharedParts(Consumer<Object> reduce) {
    this.reduce = reduce;
  }

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> plain) {
    return TYPES.contains(bean.getBeanClass()) ? new Sharing(plain) : plain;
  }

  private final class Sharing extends DelegatingDeserializer {
    Sharing(JsonDeserializer<?> plain) {
      super(plain);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> plain) {
      return new Sharing(plain);
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) throws IOException {
      Object part = super.deserialize(json, context);
      reduce.accept(part);
      if (!(part instanceof ObjectMeta about)) {
        return shared(part);
      }
      about.setLabels(shared(Map.copyOf(about.getLabels())));
      about.setAnnotations(shared(Map.copyOf(about.getAnnotations())));
      about.setOwnerReferences(List.copyOf(about.getOwnerReferences()));
      about.setFinalizers(List.copyOf(about.getFinalizers()));
      about.setManagedFields(List.of());
      about.setAdditionalProperties(Map.of());
      return about;
    }
  }

  @SuppressWarnings("unchecked") // Equal parts have the same type.
  public synchronized <T> T shared(T part) {
    Object known = parts.computeIfAbsent(part, WeakReference::new).get();
    return known == null ? part : (T) known;
  }
}
