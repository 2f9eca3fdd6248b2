package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** How far a member's life has come. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumMemberStatus(
    @JsonPropertyDescription("The member ID, in hexadecimal. Empty until the member has been added to the cluster.")
        @Size(max = 16) String memberID,
    @JsonPropertyDescription("The member's role: Learner, Voter or Leader.")
        Role role,
    @JsonPropertyDescription("The lifecycle phase of the member.")
        Phase phase,
    @JsonPropertyDescription("Name of the member's pod.")
        @Size(max = Api.NAME) String podName,
    @JsonPropertyDescription("UID of the member's pod.")
        @Size(max = 64) String podUID,
    @JsonPropertyDescription("The node that the member runs on.")
        @Size(max = Api.NAME) String nodeName,
    @JsonPropertyDescription("The zone of that node.")
        @Size(max = 63) String zone,
    @JsonPropertyDescription("Hash of the template that the member's pod was created from.")
        @Size(max = 128) String templateHash,
    @JsonPropertyDescription("The version that the member runs.")
        @Size(max = 64) String version,
    @JsonPropertyDescription("How many times the pod has been re-created since the member was last healthy.")
        Integer attempts,
    @JsonPropertyDescription("When the phase last changed.")
        @Size(max = 64) String lastTransition,
    @JsonPropertyDescription("How many Raft log entries the member lags behind the leader.")
        Long lagEntries,
    @JsonPropertyDescription("When the member was first observed as unhealthy. Empty while it is healthy.")
        @Size(max = 64) String unhealthySince,
    @JsonPropertyDescription(
        "True if the member is unhealthy although another member is healthy with the same pod template. A rolling update is then not the cause.")
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean failsAlone,
    @JsonPropertyDescription("The number of consecutive checks in which the member had little lag. A learner is promoted after several.")
        Integer caughtUp,
    @JsonPropertyDescription("Why the member needs a restart.")
        @Size(max = 16) List<@Size(max = 64) String> restartReasons,
    @JsonPropertyDescription("When the member's container last ran out of memory.")
        @Size(max = 64) String lastOutOfMemory,
    @JsonPropertyDescription("The conditions of the member.")
        @Size(max = 8) List<Condition> conditions) {
  /** Of a member that was just made. */
  public static final KvorumMemberStatus EMPTY = KvorumMemberStatusBuilder.builder().build();

  public KvorumMemberStatus {
    memberID = Api.orEmpty(memberID);
    phase = phase == null ? Phase.PENDING : phase;
    podName = Api.orEmpty(podName);
    podUID = Api.orEmpty(podUID);
    nodeName = Api.orEmpty(nodeName);
    zone = Api.orEmpty(zone);
    templateHash = Api.orEmpty(templateHash);
    version = Api.orEmpty(version);
    attempts = attempts == null ? 0 : attempts;
    lastTransition = Api.orEmpty(lastTransition);
    unhealthySince = Api.orEmpty(unhealthySince);
    lastOutOfMemory = Api.orEmpty(lastOutOfMemory);
    caughtUp = caughtUp == null ? 0 : caughtUp;
    restartReasons = restartReasons == null ? List.of() : List.copyOf(restartReasons);
    conditions = conditions == null ? List.of() : List.copyOf(conditions);
  }

  /** What it does in the cluster; absent before the cluster has accepted it. */
  public enum Role {
    @JsonProperty("Learner")
    LEARNER,
    @JsonProperty("Voter")
    VOTER,
    @JsonProperty("Leader")
    LEADER
  }

  /** Where it is in its life. */
  public enum Phase {
    @JsonProperty("Pending")
    PENDING,
    @JsonProperty("Registered")
    REGISTERED,
    @JsonProperty("Starting")
    STARTING,
    @JsonProperty("CatchingUp")
    CATCHING_UP,
    @JsonProperty("Voting")
    VOTING,
    @JsonProperty("Draining")
    DRAINING,
    @JsonProperty("Removing")
    REMOVING,
    @JsonProperty("Recreating")
    RECREATING,
    @JsonProperty("Replacing")
    REPLACING,
    @JsonProperty("Failed")
    FAILED
  }
}
