package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

/** The data that a new cluster starts with. Without it, existing PVCs are adopted. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "!(has(self.recovery) && has(self.volumeClaim))", message = "a cluster begins with a recovery or with a volumeClaim")
@ValidationRule(
    value = "!(has(self.empty) && self.empty) || !(has(self.recovery) || has(self.volumeClaim))",
    message = "an empty cluster has no recovery and no volumeClaim")
public record BootstrapSpec(
    @JsonPropertyDescription("Begin with the data of a backup.")
        Recovery recovery,
    @JsonPropertyDescription(
        "Name of a claim that a deleted cluster of the same name has left. The new cluster goes on with what is in it. Best is the claim that is marked "
            + "kvorum.io/stopped-last.")
        @Size(max = 253) @Pattern("^data-.+-[0-9]+-[0-9a-f]+$") String volumeClaim,
    @JsonPropertyDescription(
        "Start empty even if a deleted cluster of the same name has left PVCs. They are kept, but not used. Without this field the new cluster adopts them.")
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean empty) {
  public BootstrapSpec {
    volumeClaim = Api.orEmpty(volumeClaim);
  }

  /** From a backup. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "has(self.backupRef) != has(self.location)", message = "a recovery is from a backupRef or from a location")
  @ValidationRule(value = "!has(self.source) || has(self.location)", message = "source goes with a location")
  public record Recovery(
      @JsonPropertyDescription("Name of a KvorumBackup of this namespace. Either this or location.")
          @Size(max = 253) String backupRef,
      @JsonPropertyDescription(
          "Address of a backup, as its status.artefact.uri says, or of a repository, whose newest backup is meant: s3://bucket/prefix, "
              + "gs://bucket/prefix or pvc://claim/path.")
          @Size(max = 1024) @Pattern("^(s3|gs|pvc)://[^/]+(/.*)?$") String location,
      @JsonPropertyDescription("How the location is reached: endpoint and credentials. Without it: as spec.backup.destination says.")
          BackupSpec.Destination source,
      @JsonPropertyDescription("Name of a Secret with the key that the backup was encrypted with. Without it: the one of spec.backup.")
          @Size(max = 253) String encryptionKeySecretRef,
      @JsonPropertyDescription("How far the backup and its deltas are replayed. Without it: to the end.")
          Target target,
      @JsonPropertyDescription("How far revisions jump, so that no client has seen a higher one than the new cluster gives.")
          @Default("1000000000") @Min(0) Long revisionBump,
      @JsonPropertyDescription("Watches from before the backup end with an error, so that clients read again and miss nothing.")
          @Default("true") Boolean markCompacted) {
    public Recovery {
      backupRef = Api.orEmpty(backupRef);
      location = Api.orEmpty(location);
      encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
      revisionBump = revisionBump == null ? 1_000_000_000L : revisionBump;
      markCompacted = markCompacted == null || markCompacted;
    }
  }

  /** How far the backup is replayed. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "!(has(self.revision) && has(self.time))", message = "a target is a revision or a time")
  public record Target(
      @JsonPropertyDescription("The last revision to be restored. Either this or time.")
          @Min(1) Long revision,
      @JsonPropertyDescription("The moment up to which writes are restored, for example 2026-01-02T03:04:05Z.")
          @Size(max = 64) @Pattern("^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$") String time) {}
}
