package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;

/** A member's identity, never changed. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value = "self.clusterName == oldSelf.clusterName && self.memberName == oldSelf.memberName && self.ordinal == oldSelf.ordinal"
        + " && self.clusterToken == oldSelf.clusterToken && self.joinMode == oldSelf.joinMode && self.peerURL == oldSelf.peerURL && self.volumeClaimName == oldSelf.volumeClaimName"
        + " && (!has(oldSelf.initialPeers) || size(oldSelf.initialPeers) == 0 || (has(self.initialPeers) && self.initialPeers == oldSelf.initialPeers))",
    message = "a member's identity cannot be changed")
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumMemberSpec(
    @JsonPropertyDescription("Name of the member's KvorumCluster.")
        @Required @Size(max = 40) String clusterName,
    @JsonPropertyDescription("The member's name, CLUSTER-ORDINAL. A replacement gets a new name, as the cluster's status.nextMemberOrdinal describes.")
        @Required @Size(max = 63) String memberName,
    @JsonPropertyDescription("The number of the member in its cluster.")
        @Required @Min(0) Integer ordinal,
    @JsonPropertyDescription("A token that distinguishes the volumes of clusters that have the same name.")
        @Required @Size(max = 128) String clusterToken,
    @JsonPropertyDescription("The URL at which the other members reach this one.")
        @Required @Size(max = 512) String peerURL,
    @JsonPropertyDescription("The initial cluster members, as NAME=URL. It is written once, when the member is added to the cluster.")
        @Size(max = 32) List<@Size(max = 512) String> initialPeers,
    @JsonPropertyDescription(
        "How the member first starts: Seed (alone and empty), Join (joins a cluster that has added it) or RestoreSeed (alone, from a backup).")
        @Required JoinMode joinMode,
    @JsonPropertyDescription("Name of the member's PVC.")
        @Required @Size(max = Api.NAME) String volumeClaimName) {
  public KvorumMemberSpec {
    initialPeers = initialPeers == null ? List.of() : List.copyOf(initialPeers);
  }

  /** How a member first comes into being. */
  public enum JoinMode {
    /** Forms a cluster of one on an empty volume. */
    @JsonProperty("Seed")
    SEED,
    /** Joins a cluster that has accepted it. */
    @JsonProperty("Join")
    JOIN,
    /** Forms a cluster of one from a backup. */
    @JsonProperty("RestoreSeed")
    RESTORE_SEED
  }
}
