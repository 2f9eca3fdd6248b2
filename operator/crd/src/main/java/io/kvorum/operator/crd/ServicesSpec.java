package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;
import java.util.Map;

/** The Services of the cluster. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record ServicesSpec(
    @JsonPropertyDescription(
            "The Service CLUSTER-client, which selects all voters that are serving.")
        ServiceSpec client,
    @JsonPropertyDescription(
            "A second Service, CLUSTER-external, for clients outside the Kubernetes cluster."
                + " Default: none is created.")
        ServiceSpec external) {
  /** One inside the Kubernetes cluster. */
  public static final ServicesSpec DEFAULTS = new ServicesSpec(null, null);

  public ServicesSpec {
    client = client == null ? new ServiceSpec(null, null, null) : client;
  }

  /** One Service. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(
      value =
          "self.type == 'LoadBalancer' || !(has(self.loadBalancerClass) ||"
              + " has(self.loadBalancerSourceRanges))",
      message = "loadBalancerClass and loadBalancerSourceRanges require the type LoadBalancer")
  @ValidationRule(
      value = "self.type != 'ClusterIP' || !has(self.externalTrafficPolicy)",
      message = "externalTrafficPolicy requires the type NodePort or LoadBalancer")
  @ValidationRule(
      value =
          "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range,"
              + " range.matches('"
              + ServiceSpec.CIDR
              + "'))",
      message = "each source range must be in CIDR notation, such as 203.0.113.0/24")
  @ValidationRule(
      value =
          "!has(self.ipFamilies) || size(self.ipFamilies) < 2 || (self.ipFamilies[0] !="
              + " self.ipFamilies[1] && has(self.ipFamilyPolicy) && self.ipFamilyPolicy !="
              + " 'SingleStack')",
      message =
          "two ipFamilies must differ, and require the ipFamilyPolicy PreferDualStack or"
              + " RequireDualStack")
  @ValidationRule(
      value =
          "self.type != 'LoadBalancer' || oldSelf.type != 'LoadBalancer' ||"
              + " (has(self.loadBalancerClass) == has(oldSelf.loadBalancerClass) &&"
              + " (!has(self.loadBalancerClass) || self.loadBalancerClass =="
              + " oldSelf.loadBalancerClass))",
      message =
          "Kubernetes cannot change the class of a load balancer; change the type to ClusterIP"
              + " first, which deletes the load balancer")
  @ValidationRule(
      value =
          "!has(self.ipFamilies) || !has(oldSelf.ipFamilies) || self.ipFamilies[0] =="
              + " oldSelf.ipFamilies[0]",
      message =
          "Kubernetes cannot change the first IP family of a Service; add the other family as the"
              + " second one")
  public record ServiceSpec(
      @JsonPropertyDescription("Type of the Service: ClusterIP, NodePort or LoadBalancer.")
          @Default("ClusterIP")
          Type type,
      @JsonPropertyDescription(
              "Annotations of the Service, for example to configure a cloud load balancer.")
          @Size(max = 64)
          Map<String, @Size(max = 4096) String> annotations,
      @JsonPropertyDescription("Additional labels for the Service.") @Size(max = 64)
          Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
      @JsonPropertyDescription(
              "The load balancer implementation, for example service.k8s.aws/nlb. It cannot be"
                  + " changed while the type is LoadBalancer.")
          @Size(min = 1, max = 317)
          String loadBalancerClass,
      @JsonPropertyDescription(
              "The client addresses that the load balancer admits, for example [203.0.113.0/24]."
                  + " Default: all addresses.")
          @Size(max = 64)
          List<@Size(max = 49) String> loadBalancerSourceRanges,
      @JsonPropertyDescription(
              "With Local, a node sends external traffic only to its own members, which see the"
                  + " client's address. Default: Cluster.")
          TrafficPolicy externalTrafficPolicy,
      @JsonPropertyDescription(
              "With Local, a pod reaches only the members on its own node. Default: Cluster.")
          TrafficPolicy internalTrafficPolicy,
      @JsonPropertyDescription(
              "Whether the Service has one IP family or both. Default: SingleStack for a new"
                  + " Service. An existing Service keeps its policy.")
          IpFamilyPolicy ipFamilyPolicy,
      @JsonPropertyDescription(
              "The IP families of the Service, for example [IPv6, IPv4]. The first one cannot be"
                  + " changed. Default: Kubernetes chooses.")
          @Size(min = 1, max = 2)
          List<IpFamily> ipFamilies) {
    /** CEL's isCIDR would need Kubernetes 1.31. */
    static final String CIDR =
        "^(((25[0-5]|(2[0-4]|1[0-9]|[1-9]?)[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9]?)[0-9])"
            + "/([12]?[0-9]|3[0-2])|[0-9a-fA-F]*:[0-9a-fA-F:]+/([0-9]{1,2}|1[01][0-9]|12[0-8]))$";

    /** A Service with Kubernetes' defaults for load balancing and IP families. */
    public ServiceSpec(Type type, Map<String, String> annotations, Map<String, String> labels) {
      this(type, annotations, labels, null, null, null, null, null, null);
    }

    public ServiceSpec {
      loadBalancerSourceRanges =
          loadBalancerSourceRanges == null ? List.of() : List.copyOf(loadBalancerSourceRanges);
      ipFamilies = ipFamilies == null ? List.of() : List.copyOf(ipFamilies);
      type = type == null ? Type.CLUSTER_IP : type;
      annotations = annotations == null ? Map.of() : Map.copyOf(annotations);
      labels = labels == null ? Map.of() : Map.copyOf(labels);
    }
  }

  /** Which members a node sends traffic to. */
  public enum TrafficPolicy implements Api.Word {
    CLUSTER,
    LOCAL
  }

  /** How many IP families a Service has. */
  public enum IpFamilyPolicy implements Api.Word {
    SINGLE_STACK,
    PREFER_DUAL_STACK,
    REQUIRE_DUAL_STACK
  }

  /** An IP family. */
  public enum IpFamily {
    @JsonProperty("IPv4")
    IPV4,
    @JsonProperty("IPv6")
    IPV6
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
