package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

/** The data that a new cluster starts with. Without it, existing PVCs are adopted. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value = "!(has(self.recovery) && has(self.volumeClaim))",
    message = "set either recovery or volumeClaim, not both")
@ValidationRule(
    value = "!(has(self.empty) && self.empty) || !(has(self.recovery) || has(self.volumeClaim))",
    message = "empty cannot be combined with recovery or volumeClaim")
@ValidationRule(
    value =
        "!has(self.etcdSnapshot) || !(has(self.recovery) || has(self.volumeClaim) ||"
            + " (has(self.empty) && self.empty))",
    message = "etcdSnapshot cannot be combined with recovery, volumeClaim or empty")
public record BootstrapSpec(
    @JsonPropertyDescription("Restores the cluster from a backup.") Recovery recovery,
    @JsonPropertyDescription(
            "Name of a PVC that a deleted cluster of the same name has left. The new cluster"
                + " continues with its data. Prefer the PVC with the annotation"
                + " kvorum.io/stopped-last.")
        @Size(max = 253)
        @Pattern("^data-.+-[0-9]+-[0-9a-f]+$")
        String volumeClaim,
    @JsonPropertyDescription(
            "Starts the cluster empty even if a deleted cluster of the same name has left PVCs."
                + " They are kept, but not used. If false, the new cluster adopts them.")
        @JsonInclude(JsonInclude.Include.NON_DEFAULT)
        boolean empty,
    @JsonPropertyDescription(
            "Creates the cluster from a snapshot of etcd, with its keys, leases, users and roles.")
        EtcdSnapshot etcdSnapshot) {
  public BootstrapSpec {
    volumeClaim = Api.orEmpty(volumeClaim);
  }

  /** Whether the first member's data directory is made from a backup or a snapshot. */
  public boolean restores() {
    return recovery != null || etcdSnapshot != null;
  }

  /** From a file that etcdctl snapshot save has written. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record EtcdSnapshot(
      @JsonPropertyDescription(
              "URL of the file: s3://bucket/path/file, gs://bucket/path/file,"
                  + " azblob://container/path/file or pvc://claim/path/file. It may contain"
                  + " letters, digits, dots, hyphens and underscores.")
          @Required
          @Size(max = 1024)
          @Pattern("^(s3|gs|azblob|pvc)://[A-Za-z0-9._-]+(/[A-Za-z0-9_-][A-Za-z0-9._-]*)+$")
          String location,
      @JsonPropertyDescription(
              "The endpoint and credentials for a bucket. Default: those of"
                  + " spec.backup.destination.")
          BackupSpec.Destination source,
      @JsonPropertyDescription(
              "Accepts a file without an integrity hash, such as member/snap/db of a cleanly"
                  + " stopped etcd.")
          @Default("false")
          Boolean skipHashCheck,
      @JsonPropertyDescription(
              "How much the revision is raised. The earlier revisions are then marked as compacted,"
                  + " so that clients read again and miss nothing. With 0, revisions and history"
                  + " stay as they are, which is safe only if etcd accepted no write after the"
                  + " snapshot.")
          @Default("1000000000")
          @Min(0)
          Long revisionBump) {
    public EtcdSnapshot {
      location = Api.orEmpty(location);
      skipHashCheck = skipHashCheck != null && skipHashCheck;
      revisionBump = revisionBump == null ? 1_000_000_000L : revisionBump;
    }
  }

  /** From a backup. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(
      value = "has(self.backupRef) != has(self.location)",
      message = "a recovery must have exactly one of backupRef and location")
  @ValidationRule(
      value = "!has(self.source) || has(self.location)",
      message = "source requires location")
  public record Recovery(
      @JsonPropertyDescription(
              "Name of a KvorumBackup in this namespace. Set either this or location.")
          @Size(max = 253)
          String backupRef,
      @JsonPropertyDescription(
              "URL of a backup (its status.artefact.uri), or URL of a repository to select its"
                  + " newest backup: s3://bucket/prefix, gs://bucket/prefix,"
                  + " azblob://container/prefix or pvc://claim/path.")
          @Size(max = 1024)
          @Pattern("^(s3|gs|azblob|pvc)://[^/]+(/.*)?$")
          String location,
      @JsonPropertyDescription(
              "The endpoint and credentials for location. Default: those of"
                  + " spec.backup.destination.")
          BackupSpec.Destination source,
      @JsonPropertyDescription(
              "Name of the Secret with the key that the backup was encrypted with. Default:"
                  + " spec.backup.encryptionKeySecretRef.")
          @Size(max = 253)
          String encryptionKeySecretRef,
      @JsonPropertyDescription(
              "The target of a point-in-time recovery (PITR). Default: the backup and its deltas"
                  + " are restored completely.")
          Target target,
      @JsonPropertyDescription(
              "Reads the versions that the bucket had at this time, for example"
                  + " 2026-01-02T03:04:05Z. Set it if backups in a bucket with versioning were"
                  + " deleted or overwritten.")
          @Size(max = 64)
          @Pattern(
              "^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3])(:[0-5][0-9]){2}"
                  + "(\\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$")
          String asOf,
      @JsonPropertyDescription(
              "How much the revision is raised, so that no client has seen a higher revision than"
                  + " the restored cluster's.")
          @Default("1000000000")
          @Min(0)
          Long revisionBump,
      @JsonPropertyDescription(
              "Whether the restored revisions are marked as compacted. Watches from before the"
                  + " restore then fail, so that clients read again and miss nothing.")
          @Default("true")
          Boolean markCompacted) {
    public Recovery {
      asOf = Api.orEmpty(asOf);
      backupRef = Api.orEmpty(backupRef);
      location = Api.orEmpty(location);
      encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
      revisionBump = revisionBump == null ? 1_000_000_000L : revisionBump;
      markCompacted = markCompacted == null || markCompacted;
    }
  }

  /** How far the backup is replayed. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(
      value = "!(has(self.revision) && has(self.time))",
      message = "set either revision or time, not both")
  public record Target(
      @JsonPropertyDescription("The last revision to restore. Set either this or time.") @Min(1)
          Long revision,
      @JsonPropertyDescription(
              "The time up to which writes are restored, for example 2026-01-02T03:04:05Z.")
          @Size(max = 64)
          @Pattern(Target.TIME)
          String time) {
    private static final String TIME =
        "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$";
  }
}
