package io.kvorum.operator.backups.catalog;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.Digest;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A copy of a finished backup's status in an annotation. Tools such as Velero restore annotations
 * but no status, and without the copy a restored KvorumBackup would be taken again. Any user can
 * write the annotation, so {@code Confirmation} checks it against the repository.
 *
 * @param namespace of the object that wrote the copy
 * @param name of that object; a renamed copy of a KvorumBackup is a new backup
 * @param uid of that object, so that the annotation changes when the object is restored
 */
public record StoredStatus(String namespace, String name, String uid, KvorumBackupStatus status) {
  /** Reason of the condition Completed for a backup that was found by its name in a repository. */
  public static final String FOUND = "FoundInRepository";

  static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  /** Returns the annotation that the backup should get, or nothing if it needs no new one. */
  public static Optional<String> update(KvorumBackup backup, KvorumBackupStatus status) {
    ObjectMeta metadata = backup.getMetadata();
    if (metadata.getDeletionTimestamp() != null || !isFinished(status)) {
      return Optional.empty();
    }
    KvorumBackupStatusBuilder copy =
        KvorumBackupStatusBuilder.builder(status)
            .job("")
            .progress(null)
            .attempts(0)
            .retryAfter("")
            .heartbeatAt("");
    if (status.phase() == Phase.VERIFYING || !status.job().isEmpty()) {
      copy.reason("").message("");
    }
    StoredStatus stored =
        new StoredStatus(
            metadata.getNamespace(), metadata.getName(), metadata.getUid(), copy.build());
    try {
      return Optional.of(JSON.writeValueAsString(stored))
          .filter(text -> !digest(text).equals(digest(BackupKeys.STORED_STATUS.text(backup))));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns what a cache needs of a finished backup's annotation. A digest is its own digest. */
  public static String digest(String text) {
    return text.startsWith("{") ? Digest.sha256(text).substring(0, 16) : text;
  }

  /** Returns what the backup's annotation holds, or nothing if that is absent or unusable. */
  public static Optional<StoredStatus> of(KvorumBackup backup, Instant at) {
    String text = BackupKeys.STORED_STATUS.text(backup);
    if (text.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(JSON.readValue(text, StoredStatus.class))
          .filter(stored -> backup.getMetadata().getName().equals(stored.name()))
          .filter(StoredStatus::isUsable)
          .filter(stored -> !Provenance.isFromFuture(stored.status(), at));
    } catch (JsonProcessingException | DateTimeException unreadable) {
      // Anyone who may edit the object can edit the annotation. The repository is asked instead.
      return Optional.empty();
    }
  }

  private boolean isUsable() {
    if (status == null || !isFinished(status) || Api.time(status.completedAt()).isEmpty()) {
      return false;
    }
    Api.time(status.startedAt()); // Throws if the timestamp is invalid.
    if (status.artefact() != null && !isIdOf(name, status.artefact().id())) {
      // An edited annotation must not let this object delete another backup's data.
      return false;
    }
    if (status.artefact() != null && !status.artefact().version().matches("[0-9A-Za-z._+-]*")) {
      // The version becomes the tag of a Job's image when the cluster is gone.
      return false;
    }
    Destination place = status.destination();
    return place == null
        ? status.artefact() == null
        : Stream.of(place.s3(), place.gcs(), place.azure(), place.pvc())
                .filter(one -> one != null)
                .count()
            == 1;
  }

  private static boolean isFinished(KvorumBackupStatus status) {
    return status.phase() == Phase.FAILED
        || (status.artefact() != null
            && (status.phase().isFinal() || status.phase() == Phase.VERIFYING));
  }

  public static boolean isPresentOn(KvorumBackup backup) {
    return !BackupKeys.STORED_STATUS.text(backup).isEmpty();
  }

  /** Returns false if the stored data may belong to another KvorumBackup, and is never deleted. */
  public static boolean ownsData(KvorumBackupStatus status) {
    return status
        .condition(KvorumBackupStatus.OWNS_DATA)
        .filter(condition -> condition.status() == Condition.Status.FALSE)
        .isEmpty();
  }

  /** A KvorumBackup of this name can have this id. */
  public static boolean isIdOf(String name, String id) {
    return id.matches(Pattern.quote(name) + "-[0-9a-f]{8}(-full)?");
  }
}
