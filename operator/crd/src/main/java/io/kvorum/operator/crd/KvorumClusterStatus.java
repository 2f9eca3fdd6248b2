package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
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
            "The generation of the spec that was last reconciled. While metadata.generation is"
                + " higher, the status describes an older spec.")
        Long observedGeneration,
    @JsonPropertyDescription("The lifecycle phase of the cluster.") Phase phase,
    @JsonPropertyDescription(
            "Healthy voters, desired voters and learners, for example 3/3+1-joining.")
        @Size(max = 64)
        String summary,
    @JsonPropertyDescription("The current number of voters.") @StatusReplicas Integer replicas,
    @JsonPropertyDescription("The label selector of the members' pods, for autoscalers.")
        @LabelSelector
        @Size(max = 512)
        String selector,
    @JsonPropertyDescription(
            "The cluster ID, in hexadecimal. Only a quorum recovery or an in-place restore changes"
                + " it.")
        @Size(max = 16)
        String clusterID,
    @JsonPropertyDescription("The current leader.") Leader leader,
    @JsonPropertyDescription("The current and the target version of the members.") Version version,
    @JsonPropertyDescription("The member counts that determine the quorum.") Quorum quorum,
    @JsonPropertyDescription("A summary of each member. Its KvorumMember has the details.")
        @Size(max = 32)
        List<Member> members,
    @JsonPropertyDescription(
            "The procedure that is in progress. After a restart, the operator reads it to finish"
                + " what it started.")
        CurrentAction currentAction,
    @JsonPropertyDescription(
            "The number of the next new member. Numbers are not reused, except that a cluster that"
                + " has adopted existing PVCs can reuse the number of a removed member whose PVC is"
                + " gone.")
        Integer nextMemberOrdinal,
    @JsonPropertyDescription(
            "Hash of the desired pod template. Members with a different revisionHash will be"
                + " restarted.")
        @Size(max = 128)
        String targetHash,
    @JsonPropertyDescription("How full the database is.") Storage storage,
    @JsonPropertyDescription("What can be restored from backups.") Backup backup,
    @JsonPropertyDescription(
            "The state and the lag of a standby. It is absent if the cluster has no spec.standby"
                + " and has never been a standby.")
        StandbyStatus standby,
    @JsonPropertyDescription("The certificates and their expiry times.") @Size(max = 32)
        List<Certificate> certificates,
    @JsonPropertyDescription(
            "The data that each surviving member has. It is set only while the quorum is lost, and"
                + " shows which member to recover from.")
        @Size(max = 32)
        List<Survivor> survivors,
    @JsonPropertyDescription(
            "The conditions of the cluster. Ready shows whether it serves as specified.")
        @Size(max = 32)
        List<Condition> conditions,
    @JsonPropertyDescription("Internal state that the operator keeps across its own restarts.")
        Memory memory,
    @JsonPropertyDescription("The feature level that the members last reported.")
        FeatureLevel featureLevel,
    @JsonPropertyDescription("The operator process that wrote this status.") Operator operator) {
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

  /** The reason of this condition, or an empty text. */
  public String reason(String type) {
    return condition(type).map(Condition::reason).orElse("");
  }

  public record FeatureLevel(
      @JsonPropertyDescription("The level.") @Required int number,
      @JsonPropertyDescription("The earliest version that is known to support it.")
          @Required
          @Size(max = 64)
          String minVersion) {}

  public record Operator(
      @JsonPropertyDescription("The holder of the leader election Lease.")
          @Required
          @Size(max = 512)
          String identity,
      @JsonPropertyDescription("The namespace of the Lease, or empty without one.")
          @Required
          @Size(max = 63)
          String leaseNamespace) {}

  /** Where the cluster is in its life, in one word. */
  public enum Phase implements Api.Word {
    PENDING,
    BOOTSTRAPPING,
    RESTORING,
    RUNNING,
    UPDATING,
    SCALING,
    DEGRADED,
    QUORUM_LOST,
    HIBERNATED,
    PAUSED,
    DELETING,
    FAILED
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Leader(
      @JsonPropertyDescription("Name of the member.") @Size(max = Api.NAME) String name,
      @JsonPropertyDescription("The member ID, in hexadecimal.") @Size(max = 16) String memberID,
      @JsonPropertyDescription("The Raft term of the leader. Each election raises it.") Long term,
      @JsonPropertyDescription("When the member was first observed as the leader.") @Size(max = 64)
          String since) {}

  /** The version that all members agreed to, and the one that is wanted. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Version(
      @JsonPropertyDescription(
              "The version that all voters run. During a rolling update, it is the old version.")
          @Size(max = 64)
          String cluster,
      @JsonPropertyDescription("The version that members are started with.") @Size(max = 64)
          String target) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Quorum(
      @JsonPropertyDescription("The number of voting members.") Integer voters,
      @JsonPropertyDescription("The number of healthy voters.") Integer healthyVoters,
      @JsonPropertyDescription("The number of members that replicate the data but do not vote yet.")
          Integer learners,
      @JsonPropertyDescription("The number of voters needed for a quorum.") Integer required,
      @JsonPropertyDescription("How many more voters can fail without a loss of quorum.")
          Integer faultTolerance) {}

  /** One member at a glance. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Member(
      @JsonPropertyDescription("Name of the member and of its pod.") @Required @Size(max = Api.NAME)
          String name,
      @JsonPropertyDescription("The member ID in hexadecimal, as etcdctl member list shows it.")
          @Size(max = 16)
          String memberID,
      @JsonPropertyDescription("The member's role: Learner, Voter or Leader.")
          KvorumMemberStatus.Role role,
      @JsonPropertyDescription("The lifecycle phase of the member.") KvorumMemberStatus.Phase phase,
      @JsonPropertyDescription("Whether the member's pod is ready.") Boolean ready,
      @JsonPropertyDescription("The version that the member runs.") @Size(max = 64) String version,
      @JsonPropertyDescription(
              "Hash of the template that the member's pod was created from. Compare it with"
                  + " targetHash.")
          @Size(max = 128)
          String revisionHash,
      @JsonPropertyDescription("How many Raft log entries the member lags behind the leader.")
          Long lagEntries,
      @JsonPropertyDescription("Size of the member's database in bytes, rounded.")
          Long databaseBytes,
      @JsonPropertyDescription("The bytes of the database that are in use, rounded.")
          Long inUseBytes,
      @JsonPropertyDescription("The zone of the member's node.") @Size(max = 63) String zone,
      @JsonPropertyDescription("The node that the member runs on.") @Size(max = Api.NAME)
          String node) {}

  /** Sizes are of the largest member, such as "312Mi". */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Storage(
      @JsonPropertyDescription("Size of the largest member's database, for example 312Mi.")
          @Size(max = 32)
          String databaseSize,
      @JsonPropertyDescription("How much of that database is in use.") @Size(max = 32) String inUse,
      @JsonPropertyDescription("The percentage of the quota that is in use.")
          Integer quotaUsedPercent,
      @JsonPropertyDescription("The members whose PVCs are still being expanded.") @Size(max = 32)
          List<@Size(max = Api.NAME) String> pendingResize) {
    public Storage {
      pendingResize = pendingResize == null ? List.of() : List.copyOf(pendingResize);
    }
  }

  /** What could be restored. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Backup(
      @JsonPropertyDescription("When the newest backup completed.") @Size(max = 64)
          String lastSuccessfulTime,
      @JsonPropertyDescription("When a backup was last verified successfully.") @Size(max = 64)
          String lastVerifiedTime,
      @JsonPropertyDescription("The earliest point in time that can be restored.") @Size(max = 64)
          String firstRecoverableTime,
      @JsonPropertyDescription("The newest revision that can be restored.") Long lastRevision,
      @JsonPropertyDescription("Seconds since the last delta.") Long deltaLagSeconds,
      @JsonPropertyDescription("Name of the newest verified KvorumBackup.") @Size(max = Api.NAME)
          String lastVerifiedBackup,
      @JsonPropertyDescription("The newest revision in that backup.") Long lastVerifiedRevision) {}

  /** A certificate's end. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Certificate(
      @JsonPropertyDescription("Name of the certificate's Secret.") @Size(max = Api.NAME)
          String name,
      @JsonPropertyDescription("When the certificate expires.") @Size(max = 64) String notAfter) {}

  /** What a member still has. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Survivor(
      @JsonPropertyDescription("Name of the member.") @Size(max = Api.NAME) String name,
      @JsonPropertyDescription("Index of the last entry in the member's Raft log.") Long lastIndex,
      @JsonPropertyDescription("The Raft term of that entry.") Long term,
      @JsonPropertyDescription("The newest revision that the member has.") Long revision,
      @JsonPropertyDescription(
              "The state of the member's volume: Present, Missing, Lost or Unreadable.")
          @Size(max = 64)
          String volume) {}

  /** What the operator must not forget over a restart of its own. */
  @RecordBuilder
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Memory(
      @JsonPropertyDescription("When the last disruptive action finished successfully.")
          @Size(max = 64)
          String lastDisruption,
      @JsonPropertyDescription("When the loss of quorum was first observed.") @Size(max = 64)
          String quorumLostSince,
      @JsonPropertyDescription(
              "Since when the leader has been on a node or in a zone that it should leave.")
          @Size(max = 64)
          String leaderMoveSince,
      @JsonPropertyDescription("The last scheduled defragmentation time that was handled.")
          @Size(max = 64)
          String lastDefragmentation,
      @JsonPropertyDescription("The last scheduled compaction time that was handled.")
          @Size(max = 64)
          String lastCompaction,
      @JsonPropertyDescription(
              "The cluster token after a quorum recovery. Empty before the first recovery.")
          @Size(max = 128)
          String clusterToken,
      @JsonPropertyDescription(
              "The code of the guard that blocked the last change, for example G6.")
          @Size(max = 256)
          String blocked,
      @JsonPropertyDescription(
              "Name of the KvorumOperation whose recovery formed the current cluster.")
          @Size(max = Api.NAME)
          String recovered,
      @JsonPropertyDescription("After a failed procedure, only repairs start before this time.")
          @Size(max = 64)
          String retryAfter,
      @JsonPropertyDescription(
              "The number of procedures that have failed since the last successful one.")
          Integer failures,
      @JsonPropertyDescription(
              "Whether the members were hibernated and have not elected a leader since.")
          Boolean hibernated,
      @JsonPropertyDescription("Whether an Event has reported that the cluster is paused.")
          Boolean paused,
      @JsonPropertyDescription(
              "When the running operator first compared the members' data, or when it last did so"
                  + " after a mismatch.")
          @Size(max = 64)
          String lastComparison,
      @JsonPropertyDescription("The mismatch that the last comparison found, if any.")
          @Size(max = Api.MESSAGE)
          String hashMismatch,
      @JsonPropertyDescription(
              "The Secret with the root password while authentication is enabled. The operator"
                  + " needs it to disable authentication.")
          @Size(max = 253)
          String rootSecret,
      @JsonPropertyDescription(
              "Name of the backup that is taken before the cluster is deleted or hibernated.")
          @Size(max = Api.NAME)
          String finalBackup,
      @JsonPropertyDescription(
              "Whether the final backup is verified, so that the members may stop.")
          Boolean finalBackupVerified,
      @JsonPropertyDescription(
              "The revision at which the current data started after a restore. It is 0 if the data"
                  + " was never restored.")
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
