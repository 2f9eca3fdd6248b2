package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/** How a backup is doing. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumBackupStatus(
    @JsonPropertyDescription("Generation of the specification that the last pass worked from.")
        Long observedGeneration,
    @JsonPropertyDescription("How far it has come. Completed means stored, Verified means restored and found equal.")
        Phase phase,
    @JsonPropertyDescription("What is taken; Full where a delta had none to build on.")
        KvorumBackupSpec.Type type,
    @JsonPropertyDescription("When it began.")
        @Size(max = 64) String startedAt,
    @JsonPropertyDescription("When its Job was last seen at work.")
        @Size(max = 64) String heartbeatAt,
    @JsonPropertyDescription("When it was stored or given up.")
        @Size(max = 64) String completedAt,
    @JsonPropertyDescription("Member that it is read from.")
        @Size(max = Api.NAME) String source,
    @JsonPropertyDescription("UID of the KvorumCluster object that it was taken of.")
        @Size(max = 64) String clusterUID,
    @JsonPropertyDescription("Where it was put, whatever the cluster says by now.")
        BackupSpec.Destination destination,
    @JsonPropertyDescription("Name of the Secret with the key that it was encrypted with; empty for none.")
        @Size(max = Api.NAME) String encryptionKeySecretRef,
    @JsonPropertyDescription("Its size, for example 312Mi.")
        @Size(max = 32) String size,
    @JsonPropertyDescription("What was stored.")
        Artefact artefact,
    @JsonPropertyDescription("What the last comparison found.")
        Verification verification,
    @JsonPropertyDescription("Name of the Job that is under way; empty for none.")
        @Size(max = 63) String job,
    @JsonPropertyDescription("Jobs of the present step that were begun.")
        Integer attempts,
    @JsonPropertyDescription("The next attempt is not made before this.")
        @Size(max = 64) String retryAfter,
    @JsonPropertyDescription("Why it failed, in one word for programs.")
        @Size(max = 64) String reason,
    @JsonPropertyDescription("Why it failed, what it waits for, or how far it is.")
        @Size(max = Api.MESSAGE) String message,
    @JsonPropertyDescription("Completed, Verified, RepositoryChecked, OwnsData and DeletesData, each true, false or unknown.")
        @Size(max = 8) List<Condition> conditions) {
  /** Condition: the artefact is published. */
  public static final String COMPLETED = "Completed";

  /** Condition: its content was restored and found equal. */
  public static final String VERIFIED = "Verified";

  /** Condition: the repository was listed before the backup began. */
  public static final String REPOSITORY_CHECKED = "RepositoryChecked";

  /** Condition, only ever false: the stored data may be another KvorumBackup's, so the operator never deletes it. */
  public static final String OWNS_DATA = "OwnsData";

  /** Condition of a backup that is being deleted: true if its stored data is deleted too, false after an orphan deletion. */
  public static final String DELETES_DATA = "DeletesData";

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

  /** There is an artefact that can be restored: it was published and no comparison found it different. */
  public boolean usable() {
    return artefact != null && phase != Phase.FAILED;
  }

  /** Where a backup is in its life. Completed, Verified and Failed are final, until a verification is asked for. */
  public enum Phase {
    @JsonProperty("Pending")
    PENDING,
    @JsonProperty("Running")
    RUNNING,
    /** The artefact is published. */
    @JsonProperty("Completed")
    COMPLETED,
    @JsonProperty("Verifying")
    VERIFYING,
    /** Restored, and its content found equal. */
    @JsonProperty("Verified")
    VERIFIED,
    /** Nothing was published, or what was published is not what was taken. */
    @JsonProperty("Failed")
    FAILED;

    /** Nothing is under way. */
    public boolean isFinal() {
      return this == COMPLETED || this == VERIFIED || this == FAILED;
    }
  }

  /** What was published. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Artefact(
      @JsonPropertyDescription("Its name in the repository.")
          @Size(max = 128) String id,
      @JsonPropertyDescription("Its address, for spec.bootstrap.recovery.location of a new cluster.")
          @Size(max = 1024) String uri,
      @JsonPropertyDescription("Bytes that a restore reads of it, without those that it builds on.")
          Long sizeBytes,
      @JsonPropertyDescription("Bytes that this run sent; the rest was there already.")
          Long newBytes,
      @JsonPropertyDescription("SHA-256 of its manifest.")
          @Size(max = 64) String sha256,
      @JsonPropertyDescription("The first revision in it.")
          Long fromRevision,
      @JsonPropertyDescription("The last revision in it.")
          Long toRevision,
      @JsonPropertyDescription("Id of the cluster that it was taken of, hexadecimal.")
          @Size(max = 16) String clusterID,
      @JsonPropertyDescription("Version of Kvorum that took it.")
          @Size(max = 64) String version,
      @JsonPropertyDescription("Hash of the live member's data at contentHashRevision.")
          Long contentHash,
      @JsonPropertyDescription("Revision of the hash.")
          Long contentHashRevision,
      @JsonPropertyDescription("Compacted revision that goes with the hash.")
          Long contentHashCompactRevision,
      @JsonPropertyDescription("Id of the backup that a delta builds on; empty for a full one.")
          @Size(max = 128) String previous,
      @JsonPropertyDescription("SHA-256 of that one's manifest.")
          @Size(max = 64) String previousSha256) {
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
      @JsonPropertyDescription("When it ended.")
          @Size(max = 64) String at,
      @JsonPropertyDescription("The newest revision after the restore.")
          Long restoredRevision,
      @JsonPropertyDescription("The content is equal.")
          Boolean hashMatched,
      @JsonPropertyDescription("Seconds that the restore took.")
          Double seconds,
      @JsonPropertyDescription("The annotation kvorum.io/verify that asked for it; empty for spec.verify.")
          @Size(max = Api.NAME) String request,
      @JsonPropertyDescription("Why it is not equal, or could not be compared.")
          @Size(max = Api.MESSAGE) String message) {
    public Verification {
      at = Api.orEmpty(at);
      hashMatched = hashMatched != null && hashMatched;
      request = Api.orEmpty(request);
      message = Api.orEmpty(message);
    }
  }
}
