package io.kvorum.operator.api;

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

/** What is to be done: exactly one of the nine. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "self == oldSelf", message = "an operation cannot be changed")
@ValidationRule(
    value = "[has(self.transferLeader), has(self.restart), has(self.replaceMember), has(self.defragment), has(self.compact),"
        + " has(self.rotateCertificates), has(self.recoverQuorum), has(self.restoreInPlace), has(self.verifyBackup)].filter(x, x).size() == 1",
    message = "an operation is exactly one of the nine")
public record KvorumOperationSpec(
    @JsonPropertyDescription("Name of the KvorumCluster, in the same namespace.")
        @Required @Size(max = 40) String clusterRef,
    @JsonPropertyDescription("Seconds after its end at which this object is deleted.")
        @Default("86400") @Min(0) Integer ttlSecondsAfterFinished,
    @JsonPropertyDescription("Seconds after which it has failed.")
        @Default("3600") @Min(1) Integer deadlineSeconds,
    @JsonPropertyDescription("Hand leadership to another member.")
        TransferLeader transferLeader,
    @JsonPropertyDescription("Restart members, one after the other and the leader last.")
        Restart restart,
    @JsonPropertyDescription("Replace a member by a new one with a volume of its own.")
        ReplaceMember replaceMember,
    @JsonPropertyDescription("Give back the space that members' files no longer use, one after the other.")
        Defragment defragment,
    @JsonPropertyDescription("Throw old revisions of keys away.")
        Compact compact,
    @JsonPropertyDescription("Issue new certificates.")
        RotateCertificates rotateCertificates,
    @JsonPropertyDescription("Go on with one member after a majority was lost for good. Writes that it does not have are lost.")
        RecoverQuorum recoverQuorum,
    @JsonPropertyDescription("Put the cluster back to a backup. Writes after the backup are lost.")
        RestoreInPlace restoreInPlace,
    @JsonPropertyDescription("Restore a backup in a place of its own and compare it with what was taken.")
        VerifyBackup verifyBackup) {
  public KvorumOperationSpec {
    ttlSecondsAfterFinished = ttlSecondsAfterFinished == null ? 86400 : ttlSecondsAfterFinished;
    deadlineSeconds = deadlineSeconds == null ? 3600 : deadlineSeconds;
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record TransferLeader(
      @JsonPropertyDescription("Name of the member that shall lead. Without it: the operator chooses.")
          @Size(max = 63) String to) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Restart(
      @JsonPropertyDescription("Names of the members. Without any: all.")
          @Size(max = 16) List<@Size(max = 63) String> members,
      @JsonPropertyDescription("Why, for those who read the Events.")
          @Size(max = 256) String reason) {
    public Restart {
      members = members == null ? List.of() : List.copyOf(members);
      reason = Api.orEmpty(reason);
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record ReplaceMember(
      @JsonPropertyDescription("Name of the member that goes.")
          @Required @Size(max = 63) String member,
      @JsonPropertyDescription("Keep its volume, with the label kvorum.io/former-member-id. The cluster never uses it again.")
          @Default("false") Boolean keepVolume) {
    public ReplaceMember {
      keepVolume = keepVolume != null && keepVolume;
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Defragment(
      @JsonPropertyDescription("Names of the members. Without any: all.")
          @Size(max = 16) List<@Size(max = 63) String> members) {
    public Defragment {
      members = members == null ? List.of() : List.copyOf(members);
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Compact(
      @JsonPropertyDescription("Revisions before this one are thrown away. Without it: before the newest.")
          @Min(1) Long revision) {}

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record RotateCertificates(
      @JsonPropertyDescription(
          "What is replaced: Leaf (the members' certificates) or CertificateAuthority (the authority, and then all that it has issued).")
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
  public record RecoverQuorum(
      @JsonPropertyDescription("Name of the member to go on with; status.survivors of the cluster compares them. Without it: the one that has most.")
          @Size(max = 63) String survivor,
      @JsonPropertyDescription("Refuse when the survivor has less than this revision.")
          @Min(1) Long minRevision,
      @JsonPropertyDescription("Must be true: you know that writes may be lost.")
          @Required Boolean acknowledgeDataLoss) {
    public RecoverQuorum {
      survivor = Api.orEmpty(survivor);
    }
  }

  /** Puts the cluster back to a backup. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "self.acknowledgeDataLoss", message = "set acknowledgeDataLoss: writes after the backup are lost")
  public record RestoreInPlace(
      @JsonPropertyDescription("Name of the KvorumBackup.")
          @Required @Size(max = 253) String backupRef,
      @JsonPropertyDescription("The last revision to be restored. Without it: all of the backup.")
          @Min(1) Long revision,
      @JsonPropertyDescription("Must be true: you know that writes after the backup are lost.")
          @Required Boolean acknowledgeDataLoss) {}

  /** Restores a backup in a place of its own and compares. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record VerifyBackup(
      @JsonPropertyDescription("Name of the KvorumBackup.")
          @Required @Size(max = 253) String backupRef) {}
}
