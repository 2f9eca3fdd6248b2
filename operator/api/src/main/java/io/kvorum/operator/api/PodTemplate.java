package io.kvorum.operator.api;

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
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record PodTemplate(
    @JsonPropertyDescription("More labels of the pods. They can be changed without a restart.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> labels,
    @JsonPropertyDescription("More annotations of the pods. They can be changed without a restart.")
        @Size(max = 64) Map<String, @Size(max = 4096) String> annotations,
    @JsonPropertyDescription("Which nodes the pods should or must run on.")
        Affinity affinity,
    @JsonPropertyDescription("Labels that a node must have, for example {disk: fast}.")
        @Size(max = 64) Map<String, @Size(max = 63) @Pattern(Api.LABEL) String> nodeSelector,
    @JsonPropertyDescription("Taints of nodes that the pods put up with. Backups' pods have them too.")
        @Size(max = 64) List<Toleration> tolerations,
    @JsonPropertyDescription("How members are spread. Without any: over zones if possible, and over nodes.")
        @Size(max = 16) List<TopologySpreadConstraint> topologySpreadConstraints,
    @JsonPropertyDescription("PriorityClass of the pods. A high one keeps members from being evicted for others.")
        @Size(max = 253) String priorityClassName,
    @JsonPropertyDescription(
        "Users and groups of the pods. Without it: user, group and volumes' group 1001, or what the platform gives them where it does, as OpenShift.")
        PodSecurityContext securityContext,
    @JsonPropertyDescription("Seconds that a member has to hand over its leadership and close its files. Without it: 60.")
        @Min(1) Long terminationGracePeriodSeconds,
    @JsonPropertyDescription("More environment variables of the members and of backups, for example [{name: TZ, value: UTC}].")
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
