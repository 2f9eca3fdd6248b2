package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.model.annotation.LabelSelector;
import io.fabric8.kubernetes.model.annotation.StatusReplicas;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/** How a cluster is doing. Phase and summary are for people, automation reads the conditions. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumClusterStatus(
    @JsonPropertyDescription(
        "Generation of the specification that the last pass worked from. While metadata.generation is higher, the rest of the status is about an older "
            + "one.")
        Long observedGeneration,
    @JsonPropertyDescription("Where the cluster is in its life, in one word.")
        Phase phase,
    @JsonPropertyDescription("Voters that are well of those wanted, and learners, for example 3/3+1L.")
        @Size(max = 64) String summary,
    @JsonPropertyDescription("Voters that the cluster has.")
        @StatusReplicas Integer replicas,
    @JsonPropertyDescription("Selector of the members' pods, for autoscalers.")
        @LabelSelector @Size(max = 512) String selector,
    @JsonPropertyDescription("Identity of the data, hexadecimal. Only a quorum recovery or a restore in place changes it.")
        @Size(max = 16) String clusterID,
    @JsonPropertyDescription("The member that leads.")
        Leader leader,
    @JsonPropertyDescription("The version that all members run, and the one that they are started with.")
        Version version,
    @JsonPropertyDescription("Whether a majority is there, in numbers.")
        Quorum quorum,
    @JsonPropertyDescription("Each member at a glance; its KvorumMember says more.")
        @Size(max = 32) List<Member> members,
    @JsonPropertyDescription("The procedure that is under way. The operator reads it after a restart of its own to finish what it began.")
        CurrentAction currentAction,
    @JsonPropertyDescription("Number of the next new member. Numbers are never used again.")
        Integer nextMemberOrdinal,
    @JsonPropertyDescription("Hash of what the specification asks of a pod. Members with another revisionHash will be restarted.")
        @Size(max = 128) String targetHash,
    @JsonPropertyDescription("How full the database is.")
        Storage storage,
    @JsonPropertyDescription("What could be restored.")
        Backup backup,
    @JsonPropertyDescription("Certificates and when they end.")
        @Size(max = 32) List<Certificate> certificates,
    @JsonPropertyDescription("What each member still has. Only while the majority is lost: it shows which one to recover from.")
        @Size(max = 32) List<Survivor> survivors,
    @JsonPropertyDescription("Facts about the cluster, each true, false or unknown. Ready says whether it serves as specified.")
        @Size(max = 32) List<Condition> conditions,
    @JsonPropertyDescription("What the operator must not forget over a restart of its own.")
        Memory memory) {
  /** Of a cluster that was never looked at. */
  public static final KvorumClusterStatus EMPTY = KvorumClusterStatusBuilder.builder().build();

  public KvorumClusterStatus {
    phase = phase == null ? Phase.PENDING : phase;
    summary = Api.orEmpty(summary);
    replicas = replicas == null ? 0 : replicas;
    selector = Api.orEmpty(selector);
    clusterID = Api.orEmpty(clusterID);
    members = members == null ? List.of() : List.copyOf(members);
    nextMemberOrdinal = nextMemberOrdinal == null ? 0 : nextMemberOrdinal;
    targetHash = Api.orEmpty(targetHash);
    certificates = certificates == null ? List.of() : List.copyOf(certificates);
    survivors = survivors == null ? List.of() : List.copyOf(survivors);
    conditions = conditions == null ? List.of() : List.copyOf(conditions);
    memory = memory == null ? Memory.EMPTY : memory;
  }

  /** The condition of this type. */
  public Optional<Condition> condition(String type) {
    return conditions.stream().filter(condition -> condition.type().equals(type)).findFirst();
  }

  /** Where the cluster is in its life, in one word. */
  public enum Phase {
    @JsonProperty("Pending")
    PENDING,
    @JsonProperty("Bootstrapping")
    BOOTSTRAPPING,
    @JsonProperty("Restoring")
    RESTORING,
    @JsonProperty("Running")
    RUNNING,
    @JsonProperty("Updating")
    UPDATING,
    @JsonProperty("Scaling")
    SCALING,
    @JsonProperty("Degraded")
    DEGRADED,
    @JsonProperty("QuorumLost")
    QUORUM_LOST,
    @JsonProperty("Hibernated")
    HIBERNATED,
    @JsonProperty("Paused")
    PAUSED,
    @JsonProperty("Deleting")
    DELETING,
    @JsonProperty("Failed")
    FAILED
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Leader(
      @JsonPropertyDescription("Name of the member.")
          @Size(max = Api.NAME) String name,
      @JsonPropertyDescription("Its id, hexadecimal.")
          @Size(max = 16) String memberID,
      @JsonPropertyDescription("Term that it leads in. Each election raises it.")
          Long term,
      @JsonPropertyDescription("When it was first seen to lead.")
          @Size(max = 64) String since) {}

  /** The version that all members agreed to, and the one that is wanted. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Version(
      @JsonPropertyDescription("Version that all voters run; during an update the one before.")
          @Size(max = 64) String cluster,
      @JsonPropertyDescription("Version that members are started with.")
          @Size(max = 64) String target) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Quorum(
      @JsonPropertyDescription("Members that vote.")
          Integer voters,
      @JsonPropertyDescription("Voters that are well.")
          Integer healthyVoters,
      @JsonPropertyDescription("Members that copy the data and do not vote yet.")
          Integer learners,
      @JsonPropertyDescription("Voters that are needed to write.")
          Integer required,
      @JsonPropertyDescription("Healthy voters that may fail now without writes being stopped.")
          Integer faultTolerance) {}

  /** One member at a glance. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Member(
      @JsonPropertyDescription("Name of the member and of its pod.")
          @Required @Size(max = Api.NAME) String name,
      @JsonPropertyDescription("Its id, hexadecimal, as etcdctl member list shows it.")
          @Size(max = 16) String memberID,
      @JsonPropertyDescription("What it does: Learner, Voter or Leader.")
          KvorumMemberStatus.Role role,
      @JsonPropertyDescription("Where it is in its life.")
          KvorumMemberStatus.Phase phase,
      @JsonPropertyDescription("Whether its pod is ready.")
          Boolean ready,
      @JsonPropertyDescription("Version that it runs.")
          @Size(max = 64) String version,
      @JsonPropertyDescription("Hash of what its pod was made from; see targetHash.")
          @Size(max = 128) String revisionHash,
      @JsonPropertyDescription("Entries of the log that it is behind the leader.")
          Long lagEntries,
      @JsonPropertyDescription("Size of its database in bytes, rounded.")
          Long databaseBytes,
      @JsonPropertyDescription("Bytes of it that are in use, rounded.")
          Long inUseBytes,
      @JsonPropertyDescription("Zone of its node.")
          @Size(max = 63) String zone,
      @JsonPropertyDescription("Node that it runs on.")
          @Size(max = Api.NAME) String node) {}

  /** Sizes are of the largest member, such as "312Mi". */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Storage(
      @JsonPropertyDescription("Size of the largest member's database, for example 312Mi.")
          @Size(max = 32) String databaseSize,
      @JsonPropertyDescription("How much of it is in use.")
          @Size(max = 32) String inUse,
      @JsonPropertyDescription("Percent of the quota that is in use.")
          Integer quotaUsedPercent,
      @JsonPropertyDescription("Members whose volume is still growing.")
          @Size(max = 32) List<@Size(max = Api.NAME) String> pendingResize) {
    public Storage {
      pendingResize = pendingResize == null ? List.of() : List.copyOf(pendingResize);
    }
  }

  /** What could be restored. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Backup(
      @JsonPropertyDescription("When the newest backup was completed.")
          @Size(max = 64) String lastSuccessfulTime,
      @JsonPropertyDescription("When a backup was last restored and found equal.")
          @Size(max = 64) String lastVerifiedTime,
      @JsonPropertyDescription("The earliest moment that could be restored.")
          @Size(max = 64) String firstRecoverableTime,
      @JsonPropertyDescription("The newest revision that could be restored.")
          Long lastRevision,
      @JsonPropertyDescription("Seconds since the last delta.")
          Long deltaLagSeconds,
      @JsonPropertyDescription("Name of the newest KvorumBackup that is verified.")
          @Size(max = Api.NAME) String lastVerifiedBackup,
      @JsonPropertyDescription("The newest revision in it.")
          Long lastVerifiedRevision) {}

  /** A certificate's end. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Certificate(
      @JsonPropertyDescription("Name of its Secret.")
          @Size(max = Api.NAME) String name,
      @JsonPropertyDescription("When it ends.")
          @Size(max = 64) String notAfter) {}

  /** What a member still has. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Survivor(
      @JsonPropertyDescription("Name of the member.")
          @Size(max = Api.NAME) String name,
      @JsonPropertyDescription("Index of the last entry of its log.")
          Long lastIndex,
      @JsonPropertyDescription("Term of that entry.")
          Long term,
      @JsonPropertyDescription("The newest revision that it has.")
          Long revision,
      @JsonPropertyDescription("Whether its volume is Present, Missing, Lost or Unreadable.")
          @Size(max = 64) String volume) {}

  /** What the operator must not forget over a restart of its own. */
  @RecordBuilder
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Memory(
      @JsonPropertyDescription("When the last disruptive action ended well.")
          @Size(max = 64) String lastDisruption,
      @JsonPropertyDescription("When a majority was first missed.")
          @Size(max = 64) String quorumLostSince,
      @JsonPropertyDescription("Since when the leader is in a place where it should not be.")
          @Size(max = 64) String leaderMoveSince,
      @JsonPropertyDescription("Moment of the schedule that was last served.")
          @Size(max = 64) String lastDefragmentation,
      @JsonPropertyDescription("Moment of the schedule that was last served.")
          @Size(max = 64) String lastCompaction,
      @JsonPropertyDescription("Token of the cluster after a quorum recovery; empty before the first.")
          @Size(max = 128) String clusterToken,
      @JsonPropertyDescription("Guard that held the last plan back.")
          @Size(max = 256) String blocked,
      @JsonPropertyDescription("Name of the KvorumOperation whose recovery formed the present cluster.")
          @Size(max = Api.NAME) String recovered,
      @JsonPropertyDescription("After a failed procedure none but healing begins before this.")
          @Size(max = 64) String retryAfter,
      @JsonPropertyDescription("Procedures that failed since one succeeded.")
          Integer failures,
      @JsonPropertyDescription("The members were stopped on your wish and did not lead again since.")
          Boolean hibernated,
      @JsonPropertyDescription("An Event has said that the cluster is paused.")
          Boolean paused,
      @JsonPropertyDescription("When the running operator first compared the members' data, or last did so after a difference.")
          @Size(max = 64) String lastComparison,
      @JsonPropertyDescription("What the last comparison found to differ; empty for nothing.")
          @Size(max = Api.MESSAGE) String hashMismatch,
      @JsonPropertyDescription("Secret with root's password while users are in force, so that they can be switched off.")
          @Size(max = 253) String rootSecret,
      @JsonPropertyDescription("Name of the backup that is taken before the members stop for good or for a long time.")
          @Size(max = Api.NAME) String finalBackup,
      @JsonPropertyDescription("That backup is verified, so that they may.")
          Boolean finalBackupVerified,
      @JsonPropertyDescription("Revision that the present data began with after it came from a backup; 0 for data that never did.")
          Long revisionFloor) {
    /** Nothing to remember. */
    public static final Memory EMPTY = MemoryBuilder.builder().build();

    public Memory {
      lastDisruption = Api.orEmpty(lastDisruption);
      quorumLostSince = Api.orEmpty(quorumLostSince);
      leaderMoveSince = Api.orEmpty(leaderMoveSince);
      lastDefragmentation = Api.orEmpty(lastDefragmentation);
      lastCompaction = Api.orEmpty(lastCompaction);
      clusterToken = Api.orEmpty(clusterToken);
      blocked = Api.orEmpty(blocked);
      recovered = Api.orEmpty(recovered);
      retryAfter = Api.orEmpty(retryAfter);
      failures = failures == null ? 0 : failures;
      hibernated = hibernated != null && hibernated;
      paused = paused != null && paused;
      lastComparison = Api.orEmpty(lastComparison);
      hashMismatch = Api.orEmpty(hashMismatch);
      rootSecret = Api.orEmpty(rootSecret);
      finalBackup = Api.orEmpty(finalBackup);
      finalBackupVerified = finalBackupVerified != null && finalBackupVerified;
      revisionFloor = revisionFloor == null ? 0 : revisionFloor;
    }
  }
}
