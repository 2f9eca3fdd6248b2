package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.Map;

/** The Services of the cluster. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record ServicesSpec(
    @JsonPropertyDescription("The Service CLUSTER-client, which selects all voters that are serving.")
        ServiceSpec client,
    @JsonPropertyDescription("A second Service, CLUSTER-external, for clients outside the Kubernetes cluster. Default: none is created.")
        ServiceSpec external) {
  /** One inside the Kubernetes cluster. */
  public static final ServicesSpec DEFAULTS = new ServicesSpec(null, null);

  public ServicesSpec {
    client = client == null ? new ServiceSpec(null, null, null) : client;
  }

  /** One Service. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record ServiceSpec(
      @JsonPropertyDescription("Type of the Service: ClusterIP, NodePort or LoadBalancer.")
          @Default("ClusterIP") Type type,
      @JsonPropertyDescription("Annotations of the Service, for example to configure a cloud load balancer.")
          @Size(max = 64) Map<String, @Size(max = 4096) String> annotations,
      @JsonPropertyDescription("Additional labels for the Service.")
          @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels) {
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
