package io.kvorum.operator.shared.objects;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;

/** Converts Kubernetes objects to and from JSON trees in the same way as Fabric8's client. */
public final class KubernetesJson {
  private static final ObjectMapper MAPPER = configure(new ObjectMapper());

  private KubernetesJson() {}

  /** Returns the shared mapper, which callers must not configure. */
  public static ObjectMapper mapper() {
    return MAPPER;
  }

  private static ObjectMapper configure(ObjectMapper mapper) {
    // This constructor registers Fabric8's modules with the mapper.
    var _ = new KubernetesSerialization(mapper, true);
    return mapper;
  }
}
