package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;

/** The data that a new cluster starts with. Without it, existing PVCs are adopted. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record BootstrapSpec(
    Recovery recovery,
    String volumeClaim,
    @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean empty,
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
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record EtcdSnapshot(
      String location,
      BackupSpec.Destination source,
      Boolean skipHashCheck,
      Long revisionBump) {
    public EtcdSnapshot {
      location = Api.orEmpty(location);
      skipHashCheck = skipHashCheck != null && skipHashCheck;
      revisionBump = revisionBump == null ? 1_000_000_000L : revisionBump;
    }
  }

  /** From a backup. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Recovery(
      String backupRef,
      String location,
      BackupSpec.Destination source,
      String encryptionKeySecretRef,
      Target target,
      Long revisionBump,
      Boolean markCompacted) {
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
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Target(
      Long revision,
      String time) {}
}
