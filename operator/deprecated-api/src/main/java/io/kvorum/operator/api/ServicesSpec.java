package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Map;

/** The Services of the cluster. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record ServicesSpec(
    ServiceSpec client,
    ServiceSpec external) {
  /** One inside the Kubernetes cluster. */
  public static final ServicesSpec DEFAULTS = new ServicesSpec(null, null);

  public ServicesSpec {
    client = client == null ? new ServiceSpec(null, null, null) : client;
  }

  /** One Service. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record ServiceSpec(
      Type type,
      Map<String, String> annotations,
      Map<String, String> labels) {
    public ServiceSpec {
      type = type == null ? Type.CLUSTER_IP : type;
      annotations = annotations == null ? Map.of() : Map.copyOf(annotations);
      labels = labels == null ? Map.of() : Map.copyOf(labels);
    }
  }

  /** Kinds of a Service. */
  public enum Type {
    @JsonProperty("ClusterIP")
    CLUSTER_IP,
    @JsonProperty("NodePort")
    NODE_PORT,
    @JsonProperty("LoadBalancer")
    LOAD_BALANCER
  }
}
