package io.kvorum.operator.api;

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
public record KvorumMemberSpec(
    @JsonPropertyDescription("Name of its KvorumCluster.")
        @Required @Size(max = 40) String clusterName,
    @JsonPropertyDescription("CLUSTER-ORDINAL. The name is never used again after the member's end.")
        @Required @Size(max = 63) String memberName,
    @JsonPropertyDescription("Number of the member in its cluster.")
        @Required @Min(0) Integer ordinal,
    @JsonPropertyDescription("Keeps the volumes of clusters of the same name apart.")
        @Required @Size(max = 128) String clusterToken,
    @JsonPropertyDescription("Address where the other members reach it.")
        @Required @Size(max = 512) String peerURL,
    @JsonPropertyDescription("Members that it starts with, as NAME=ADDRESS. Written once, when the cluster has accepted it.")
        @Size(max = 32) List<@Size(max = 512) String> initialPeers,
    @JsonPropertyDescription(
        "How it first comes into being: Seed (alone, empty), Join (of a cluster that has accepted it) or RestoreSeed (alone, from a backup).")
        @Required JoinMode joinMode,
    @JsonPropertyDescription("Name of its PersistentVolumeClaim.")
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
