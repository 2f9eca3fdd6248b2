package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer;
import java.util.List;

/** Who may connect to the members, in addition to the members, the operator and backup Jobs. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record NetworkPolicySpec(
    @JsonPropertyDescription("Whether the operator creates the NetworkPolicies.") @Default("false")
        Boolean enabled,
    @JsonPropertyDescription(
            "Who may connect to the client port, in the format of a NetworkPolicy's from list."
                + " Default: all pods in the cluster's namespace.")
        @Size(max = 32)
        List<NetworkPolicyPeer> clients,
    @JsonPropertyDescription(
            "Who may connect to the metrics port, in the format of a NetworkPolicy's from list."
                + " Default: all pods in all namespaces.")
        @Size(max = 32)
        List<NetworkPolicyPeer> metrics,
    @JsonPropertyDescription(
            "Whether the policies also limit the egress of members and backup Jobs to the members,"
                + " DNS and the ports of the cluster's buckets. Set it in a namespace that denies"
                + " egress by default.")
        @Default("false")
        Boolean egress) {
  public NetworkPolicySpec {
    enabled = enabled != null && enabled;
    egress = egress != null && egress;
    clients = clients == null ? List.of() : List.copyOf(clients);
    metrics = metrics == null ? List.of() : List.copyOf(metrics);
  }
}
