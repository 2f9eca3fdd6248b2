package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import java.util.List;
import java.util.Map;

/** What users may set of the members' pods. A whole pod template would make the definition too large to apply from a client. */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record PodTemplate(
    @JsonPropertyDescription("Additional labels for the pods. A change needs no restart.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription("Additional annotations for the pods. A change needs no restart.")
        @Size(max = 64) Map<String, @Size(max = 4096) String> annotations,
    @JsonPropertyDescription("The affinity and anti-affinity of the pods.")
        Affinity affinity,
    @JsonPropertyDescription("Labels that a node must have, for example {disk: fast}.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> nodeSelector,
    @JsonPropertyDescription("The tolerations of the pods. They also apply to the pods of backup Jobs.")
        @Size(max = 64) List<Toleration> tolerations,
    @JsonPropertyDescription("How the members are spread. Default: over nodes and, if possible, over zones.")
        @Size(max = 16) List<TopologySpreadConstraint> topologySpreadConstraints,
    @JsonPropertyDescription("The PriorityClass of the pods. A high priority protects members from preemption.")
        @Size(max = 253) String priorityClassName,
    @JsonPropertyDescription(
        "The security context of the pods. Default: user, group and fsGroup 1001, or the IDs that the platform assigns, as on OpenShift.")
        PodSecurityContext securityContext,
    @JsonPropertyDescription("How many seconds a member has to transfer its leadership and close its files. Default: 60.")
        @Min(1) Long terminationGracePeriodSeconds,
    @JsonPropertyDescription("Additional environment variables for the members and backup Jobs, for example [{name: TZ, value: UTC}].")
        @Size(max = 64) List<EnvVar> extraEnv) {
  /** Nothing is set. */
  public static final PodTemplate NONE = new PodTemplate(null, null, null, null, null, null, null, null, null, null);

  public PodTemplate {
    labels = labels == null ? Map.of() : Map.copyOf(labels);
    annotations = annotations == null ? Map.of() : Map.copyOf(annotations);
    nodeSelector = nodeSelector == null ? Map.of() : Map.copyOf(nodeSelector);
    tolerations = tolerations == null ? List.of() : List.copyOf(tolerations);
    topologySpreadConstraints = topologySpreadConstraints == null ? List.of() : List.copyOf(topologySpreadConstraints);
    priorityClassName = Api.orEmpty(priorityClassName);
    extraEnv = extraEnv == null ? List.of() : List.copyOf(extraEnv);
  }
}
