package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** How far a member's life has come. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumMemberStatus(
    @JsonPropertyDescription("Its id in the cluster, hexadecimal; empty before the cluster has accepted it.")
        @Size(max = 16) String memberID,
    @JsonPropertyDescription("What it does: Learner, Voter or Leader.")
        Role role,
    @JsonPropertyDescription("Where it is in its life.")
        Phase phase,
    @JsonPropertyDescription("Name of its pod.")
        @Size(max = Api.NAME) String podName,
    @JsonPropertyDescription("UID of its pod.")
        @Size(max = 64) String podUID,
    @JsonPropertyDescription("Node that it runs on.")
        @Size(max = Api.NAME) String nodeName,
    @JsonPropertyDescription("Zone of that node.")
        @Size(max = 63) String zone,
    @JsonPropertyDescription("Hash of what its pod was made from.")
        @Size(max = 128) String templateHash,
    @JsonPropertyDescription("Version that it runs.")
        @Size(max = 64) String version,
    @JsonPropertyDescription("New pods that it got since it was last well.")
        Integer attempts,
    @JsonPropertyDescription("When the phase last changed.")
        @Size(max = 64) String lastTransition,
    @JsonPropertyDescription("Entries of the log that it is behind the leader.")
        Long lagEntries,
    @JsonPropertyDescription("When it was first seen not to be well; empty while it is.")
        @Size(max = 64) String unhealthySince,
    @JsonPropertyDescription("True if it is unhealthy although another member is healthy with the same pod template. A rollout is then not the cause.")
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean failsAlone,
    @JsonPropertyDescription("Looks at it in a row in which it lagged little. Several make a learner a voter.")
        Integer caughtUp,
    @JsonPropertyDescription("Why it should be restarted.")
        @Size(max = 16) List<@Size(max = 64) String> restartReasons,
    @JsonPropertyDescription("When its container last ran out of memory.")
        @Size(max = 64) String lastOutOfMemory,
    @JsonPropertyDescription("Facts about the member, each true, false or unknown.")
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
