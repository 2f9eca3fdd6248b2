package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/** How a backup is doing. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumBackupStatus(
    @JsonPropertyDescription("The generation of the spec that was last reconciled.")
        Long observedGeneration,
    @JsonPropertyDescription(
            "The phase of the backup. Completed means that it is stored. Verified means that it was"
                + " restored and matched the live data.")
        Phase phase,
    @JsonPropertyDescription(
            "The type of backup that is taken. It is Full if a requested delta had no backup to"
                + " build on.")
        KvorumBackupSpec.Type type,
    @JsonPropertyDescription("When the backup started.") @Size(max = 64) String startedAt,
    @JsonPropertyDescription("When the backup last showed progress.") @Size(max = 64)
        String heartbeatAt,
    @JsonPropertyDescription("When the backup completed or failed.") @Size(max = 64)
        String completedAt,
    @JsonPropertyDescription("The member that the backup reads from.") @Size(max = Api.NAME)
        String source,
    @JsonPropertyDescription("UID of the KvorumCluster that was backed up.") @Size(max = 64)
        String clusterUID,
    @JsonPropertyDescription(
            "Where the backup was stored. It does not follow later changes to the cluster's"
                + " destination.")
        BackupSpec.Destination destination,
    @JsonPropertyDescription(
            "Name of the Secret with the encryption key. Empty if the backup is not encrypted.")
        @Size(max = Api.NAME)
        String encryptionKeySecretRef,
    @JsonPropertyDescription("The size of the backup, for example 312Mi.") @Size(max = 32)
        String size,
    @JsonPropertyDescription("Details of the stored backup.") Artefact artefact,
    @JsonPropertyDescription("The result of the last verification.") Verification verification,
    @JsonPropertyDescription("Name of the running Job, if any.") @Size(max = 63) String job,
    @JsonPropertyDescription("The number of Jobs started for the current step.") Integer attempts,
    @JsonPropertyDescription("The earliest time of the next attempt.") @Size(max = 64)
        String retryAfter,
    @JsonPropertyDescription("A machine-readable reason why the backup failed.") @Size(max = 64)
        String reason,
    @JsonPropertyDescription("Why the backup failed, what it is waiting for, or its progress.")
        @Size(max = Api.MESSAGE)
        String message,
    @JsonPropertyDescription("How much the running Job has processed.") @Size(max = 256)
        String progress,
    @JsonPropertyDescription("The ServiceAccount of the last Job, unless it was the default.")
        @Size(max = Api.NAME)
        String serviceAccountName,
    @JsonPropertyDescription(
            "The conditions Ready, Stalled, Completed, Verified, RepositoryChecked, OwnsData,"
                + " DeletesData and ServiceAccount.")
        @Size(max = 16)
        List<Condition> conditions) {
  /** Condition: the artefact is published. */
  public static final String COMPLETED = "Completed";

  /** Condition: its content was restored and found equal. */
  public static final String VERIFIED = "Verified";

  /** Condition: the repository was listed before the backup began. */
  public static final String REPOSITORY_CHECKED = "RepositoryChecked";

  /**
   * Condition, only ever false: the stored data may be another KvorumBackup's, so the operator
   * never deletes it.
   */
  public static final String OWNS_DATA = "OwnsData";

  /**
   * Condition of a backup that is being deleted: true if its stored data is deleted too, false
   * after an orphan deletion.
   */
  public static final String DELETES_DATA = "DeletesData";

  /**
   * Condition of a backup that this resource has not taken itself: true once the operator has found
   * it in the repository.
   */
  public static final String CONFIRMED = "Confirmed";

  /** Condition, only ever false: no backup covers some writes before this full backup. */
  public static final String CONTIGUOUS = "Contiguous";

  /** Condition that repeats {@link #serviceAccountName}, which a stored status can lack. */
  public static final String SERVICE_ACCOUNT = "ServiceAccount";

  /** Of a backup that nobody has looked at. */
  public static final KvorumBackupStatus EMPTY = KvorumBackupStatusBuilder.builder().build();

  public KvorumBackupStatus {
    phase = phase == null ? Phase.PENDING : phase;
    startedAt = Api.orEmpty(startedAt);
    heartbeatAt = Api.orEmpty(heartbeatAt);
    completedAt = Api.orEmpty(completedAt);
    source = Api.orEmpty(source);
    clusterUID = Api.orEmpty(clusterUID);
    encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
    size = Api.orEmpty(size);
    job = Api.orEmpty(job);
    attempts = attempts == null ? 0 : attempts;
    retryAfter = Api.orEmpty(retryAfter);
    reason = Api.orEmpty(reason);
    message = Api.orEmpty(message);
    conditions = conditions == null ? List.of() : List.copyOf(conditions);
  }

  /** The condition of this kind. */
  public Optional<Condition> condition(String kind) {
    return conditions.stream().filter(condition -> condition.type().equals(kind)).findFirst();
  }

  /**
   * Returns the ServiceAccount that Jobs use after the cluster was deleted, or "" for the default.
   */
  public String jobServiceAccount() {
    return serviceAccountName == null ? StatusMigration.serviceAccount(this) : serviceAccountName;
  }

  /**
   * There is an artefact that can be restored: it was published and no comparison found it
   * different.
   */
  public boolean usable() {
    return artefact != null && phase != Phase.FAILED;
  }

  /**
   * Where a backup is in its life. Completed, Verified and Failed are final, until a verification
   * is asked for.
   */
  public enum Phase implements Api.Word {
    PENDING,
    RUNNING,
    /** The artefact is published. */
    COMPLETED,
    VERIFYING,
    /** Restored, and its content found equal. */
    VERIFIED,
    /** Nothing was published, or what was published is not what was taken. */
    FAILED;

    /** Nothing is under way. */
    public boolean isFinal() {
      return this == COMPLETED || this == VERIFIED || this == FAILED;
    }
  }

  /** What was published. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Artefact(
      @JsonPropertyDescription("ID of the backup in the repository.") @Size(max = 128) String id,
      @JsonPropertyDescription(
              "URL of the backup, for use in spec.bootstrap.recovery.location of a new cluster.")
          @Size(max = 1024)
          String uri,
      @JsonPropertyDescription(
              "The bytes that a restore reads from this backup, excluding the backups that it"
                  + " builds on.")
          Long sizeBytes,
      @JsonPropertyDescription(
              "The bytes that this backup uploaded. The rest was already in the repository.")
          Long newBytes,
      @JsonPropertyDescription("SHA-256 of the backup's manifest.") @Size(max = 64) String sha256,
      @JsonPropertyDescription("The first revision in the backup.") Long fromRevision,
      @JsonPropertyDescription("The last revision in the backup.") Long toRevision,
      @JsonPropertyDescription("ID of the cluster that was backed up, in hexadecimal.")
          @Size(max = 16)
          String clusterID,
      @JsonPropertyDescription("The Kvorum version that took the backup.") @Size(max = 64)
          String version,
      @JsonPropertyDescription("Hash of the live member's data at contentHashRevision.")
          Long contentHash,
      @JsonPropertyDescription("The revision at which the hash was computed.")
          Long contentHashRevision,
      @JsonPropertyDescription("The compacted revision at the time of the hash.")
          Long contentHashCompactRevision,
      @JsonPropertyDescription(
              "ID of the backup that this delta builds on. Empty for a full backup.")
          @Size(max = 128)
          String previous,
      @JsonPropertyDescription("SHA-256 of the previous backup's manifest.") @Size(max = 64)
          String previousSha256) {
    public Artefact {
      id = Api.orEmpty(id);
      uri = Api.orEmpty(uri);
      sizeBytes = sizeBytes == null ? 0 : sizeBytes;
      newBytes = newBytes == null ? 0 : newBytes;
      sha256 = Api.orEmpty(sha256);
      fromRevision = fromRevision == null ? 0 : fromRevision;
      toRevision = toRevision == null ? 0 : toRevision;
      clusterID = Api.orEmpty(clusterID);
      version = Api.orEmpty(version);
      previous = Api.orEmpty(previous);
      previousSha256 = Api.orEmpty(previousSha256);
    }
  }

  /** The last comparison of what a restore gives with what was taken. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Verification(
      @JsonPropertyDescription("When the verification finished.") @Size(max = 64) String at,
      @JsonPropertyDescription("The newest revision after the restore.") Long restoredRevision,
      @JsonPropertyDescription("Whether the restored content matches the live member's.")
          Boolean hashMatched,
      @JsonPropertyDescription("How many seconds the restore took.") Double seconds,
      @JsonPropertyDescription(
              "The value of the annotation kvorum.io/verify that requested the verification. Empty"
                  + " if spec.verify did.")
          @Size(max = Api.NAME)
          String request,
      @JsonPropertyDescription("Why the content does not match, or could not be compared.")
          @Size(max = Api.MESSAGE)
          String message) {
    public Verification {
      at = Api.orEmpty(at);
      hashMatched = hashMatched != null && hashMatched;
      request = Api.orEmpty(request);
      message = Api.orEmpty(message);
    }
  }
}
