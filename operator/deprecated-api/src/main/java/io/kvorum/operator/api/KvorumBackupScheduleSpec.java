package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.kvorum.operator.api.KvorumBackupSpec.DeletionPolicy;
import java.time.Duration;
import java.util.Optional;

/** When backups are taken and how long they are kept. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumBackupScheduleSpec(
    String clusterRef,
    String schedule,
    String timeZone,
    Boolean suspend,
    Long startingDeadlineSeconds,
    Retention retention,
    Verify verify,
    Template template) {
  public KvorumBackupScheduleSpec {
    timeZone = timeZone == null || timeZone.isEmpty() ? "UTC" : timeZone;
    suspend = suspend != null && suspend;
    template = template == null ? Template.DEFAULTS : template;
  }

  /** Which runs are kept: those that one of the two names. A chain is kept or deleted as a whole; the newest one and the newest verified one are always kept. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Retention(
      Integer keepLast,
      String keepFor) {
    /** {@link #keepFor} as a duration. */
    public Optional<Duration> keptFor() {
      return keepFor == null || keepFor.isEmpty() ? Optional.empty() : Optional.of(Api.duration(keepFor));
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Verify(
      Integer every) {}

  /** What each run is made of. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Template(
      KvorumBackupSpec.Type type,
      BackupSpec.Destination destination,
      String encryptionKeySecretRef,
      DeletionPolicy deletionPolicy) {
    static final Template DEFAULTS = new Template(null, null, null, null);

    public Template {
      type = type == null ? KvorumBackupSpec.Type.FULL : type;
      encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
      deletionPolicy = deletionPolicy == null ? DeletionPolicy.DELETE : deletionPolicy;
    }
  }
}
