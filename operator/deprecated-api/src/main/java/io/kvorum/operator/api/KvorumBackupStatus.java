package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;

/** How a backup is doing. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumBackupStatus(
    Long observedGeneration,
    Phase phase,
    KvorumBackupSpec.Type type,
    String startedAt,
    String heartbeatAt,
    String completedAt,
    String source,
    String clusterUID,
    BackupSpec.Destination destination,
    String encryptionKeySecretRef,
    String size,
    Artefact artefact,
    Verification verification,
    String job,
    Integer attempts,
    String retryAfter,
    String reason,
    String message,
    List<Condition> conditions) {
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
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Artefact(
      String id,
      String uri,
      Long sizeBytes,
      Long newBytes,
      String sha256,
      Long fromRevision,
      Long toRevision,
      String clusterID,
      String version,
      Long contentHash,
      Long contentHashRevision,
      Long contentHashCompactRevision,
      String previous,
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
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Verification(
      String at,
      Long restoredRevision,
      Boolean hashMatched,
      Double seconds,
      String request,
      String message) {
    public Verification {
      at = Api.orEmpty(at);
      hashMatched = hashMatched != null && hashMatched;
      request = Api.orEmpty(request);
      message = Api.orEmpty(message);
    }
  }
}
