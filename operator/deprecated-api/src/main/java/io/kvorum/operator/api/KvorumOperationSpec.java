package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** What is to be done: exactly one task. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "self == oldSelf", message = "an operation cannot be changed")
@ValidationRule(
    value = "[has(self.transferLeader), has(self.restart), has(self.replaceMember), has(self.defragment), has(self.compact),"
        + " has(self.rotateCertificates), has(self.recoverQuorum), has(self.restoreInPlace), has(self.verifyBackup), has(self.promote),"
        + " has(self.follow)].filter(x, x).size() == 1",
    message = "an operation must have exactly one task, such as restart or compact")
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumOperationSpec(
    @JsonPropertyDescription("Name of the KvorumCluster in the same namespace.")
        @Required @Size(max = 40) String clusterRef,
    @JsonPropertyDescription("How many seconds after it has finished the operation is deleted.")
        @Default("86400") @Min(0) Integer ttlSecondsAfterFinished,
    @JsonPropertyDescription("How many seconds the operation may take without progress of a member before it fails.")
        @Default("3600") @Min(1) Integer deadlineSeconds,
    @JsonPropertyDescription("Transfers the leadership to another member.")
        TransferLeader transferLeader,
    @JsonPropertyDescription("Restarts members one at a time, with the leader last.")
        Restart restart,
    @JsonPropertyDescription("Replaces a member with a new one that has a new PVC.")
        ReplaceMember replaceMember,
    @JsonPropertyDescription("Releases unused disk space, one member at a time.")
        Defragment defragment,
    @JsonPropertyDescription("Removes old revisions of keys.")
        Compact compact,
    @JsonPropertyDescription("Issues new certificates.")
        RotateCertificates rotateCertificates,
    @JsonPropertyDescription("Recovers from a permanent loss of quorum, starting from one surviving member. Writes that this member does not have are lost.")
        RecoverQuorum recoverQuorum,
    @JsonPropertyDescription("Replaces the cluster's data with a backup. Writes after the backup are lost.")
        RestoreInPlace restoreInPlace,
    @JsonPropertyDescription("Restores a backup into a temporary directory and compares it with the data that was backed up.")
        VerifyBackup verifyBackup,
    @JsonPropertyDescription("Promotes a standby, so that it accepts writes. It fails and changes nothing while the source still changes.")
        Promote promote,
    @JsonPropertyDescription("Turns a cluster that has data into a standby of spec.standby. It fails and changes nothing unless the source has the same data.")
        Follow follow) {
  public KvorumOperationSpec {
    ttlSecondsAfterFinished = ttlSecondsAfterFinished == null ? 86400 : ttlSecondsAfterFinished;
    deadlineSeconds = deadlineSeconds == null ? 3600 : deadlineSeconds;
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record TransferLeader(
      @JsonPropertyDescription("Name of the member that should become the leader. Default: the operator chooses.")
          @Size(max = 63) String to) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Restart(
      @JsonPropertyDescription("Names of the members. Default: all members.")
          @Size(max = 16) List<@Size(max = 63) String> members,
      @JsonPropertyDescription("The reason for the restart, which appears in the Events.")
          @Size(max = 256) String reason) {
    public Restart {
      members = members == null ? List.of() : List.copyOf(members);
      reason = Api.orEmpty(reason);
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record ReplaceMember(
      @JsonPropertyDescription("Name of the member to replace.")
          @Required @Size(max = 63) String member,
      @JsonPropertyDescription("Whether the member's PVC is kept, with the label kvorum.io/former-member-id. The cluster never uses it again.")
          @Default("false") Boolean keepVolume) {
    public ReplaceMember {
      keepVolume = keepVolume != null && keepVolume;
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Defragment(
      @JsonPropertyDescription("Names of the members. Default: all members.")
          @Size(max = 16) List<@Size(max = 63) String> members) {
    public Defragment {
      members = members == null ? List.of() : List.copyOf(members);
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Compact(
      @JsonPropertyDescription("Revisions before this one are removed. Default: the newest revision.")
          @Min(1) Long revision) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record RotateCertificates(
      @JsonPropertyDescription(
          "What to rotate: Leaf (the members' certificates) or CertificateAuthority (the CA, and then all certificates that it has issued).")
          @Required Kind kind) {
    /** What is renewed. */
    public enum Kind {
      @JsonProperty("Leaf")
      LEAF,
      @JsonProperty("CertificateAuthority")
      CERTIFICATE_AUTHORITY
    }
  }

  /** Goes on with one member after a majority was lost for good. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "self.acknowledgeDataLoss", message = "set acknowledgeDataLoss: writes that the survivor does not have are lost")
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record RecoverQuorum(
      @JsonPropertyDescription(
          "Name of the member to recover from. The cluster's status.survivors compares the candidates. Default: the member with the most data.")
          @Size(max = 63) String survivor,
      @JsonPropertyDescription("The recovery is rejected if the survivor's revision is lower than this.")
          @Min(1) Long minRevision,
      @JsonPropertyDescription("Must be true, to confirm that writes may be lost.")
          @Required Boolean acknowledgeDataLoss) {
    public RecoverQuorum {
      survivor = Api.orEmpty(survivor);
    }
  }

  /** Puts the cluster back to a backup. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "self.acknowledgeDataLoss", message = "set acknowledgeDataLoss: writes after the backup are lost")
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record RestoreInPlace(
      @JsonPropertyDescription("Name of the KvorumBackup.")
          @Required @Size(max = 253) String backupRef,
      @JsonPropertyDescription("The last revision to restore. Default: the whole backup.")
          @Min(1) Long revision,
      @JsonPropertyDescription("Must be true, to confirm that writes after the backup are lost.")
          @Required Boolean acknowledgeDataLoss) {}

  /** Lets a standby accept writes. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Promote(
      @JsonPropertyDescription("Promotes without asking the source, after a disaster. Writes that the standby has not received are lost.")
          @Default("false") Boolean force) {
    public Promote {
      force = force != null && force;
    }
  }

  /** Makes a cluster with data a standby. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Follow(
      @JsonPropertyDescription(
          "For a promoted cluster, its status.standby.promotedRevision. With another value the operation is rejected, so that an old manifest "
              + "cannot undo a promotion.")
          @Min(0) Long promotedRevision) {}

  /** Restores a backup in a place of its own and compares. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record VerifyBackup(
      @JsonPropertyDescription("Name of the KvorumBackup.")
          @Required @Size(max = 253) String backupRef) {}
}
