package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.kvorum.operator.api.KvorumBackupSpec.DeletionPolicy;
import java.time.Duration;
import java.util.Optional;

/** When backups are taken and how long they are kept. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "self.clusterRef == oldSelf.clusterRef", message = "clusterRef cannot be changed")
public record KvorumBackupScheduleSpec(
    @JsonPropertyDescription("Name of the KvorumCluster, in the same namespace. It cannot be changed.")
        @Required @Size(min = 1, max = 40) String clusterRef,
    @JsonPropertyDescription(
        "When: a cron expression of five fields (minute, hour, day of month, month, day of week), for example 0 3 * * * for every night at three.")
        @Required @Size(min = 1, max = 128) String schedule,
    @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin.")
        @Default("UTC") @Size(max = 64) String timeZone,
    @JsonPropertyDescription("No new backups are taken. Old ones are still deleted as retention says.")
        @Default("false") Boolean suspend,
    @JsonPropertyDescription("A backup that could not begin for so many seconds is left out. Without it: it begins however late it is.")
        @Min(10) @Max(31536000) Long startingDeadlineSeconds,
    @JsonPropertyDescription("Which backups are kept.")
        @Required Retention retention,
    @JsonPropertyDescription("How often a backup is restored and compared. Without it: never.")
        Verify verify,
    @JsonPropertyDescription("What each backup is like.")
        Template template) {
  public KvorumBackupScheduleSpec {
    timeZone = timeZone == null || timeZone.isEmpty() ? "UTC" : timeZone;
    suspend = suspend != null && suspend;
    template = template == null ? Template.DEFAULTS : template;
  }

  /** Which runs are kept: those that one of the two names. A chain is kept or deleted as a whole; the newest one and the newest verified one are always kept. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "has(self.keepLast) || has(self.keepFor)", message = "retention needs keepLast or keepFor")
  public record Retention(
      @JsonPropertyDescription(
          "How many successful backups are kept, for example 14. What this or keepFor names stays; the newest and the newest verified one always do.")
          @Min(1) @Max(1000) Integer keepLast,
      @JsonPropertyDescription("How long backups are kept after they were completed, for example 720h.")
          @Size(max = 32) @Pattern(Api.DURATION) String keepFor) {
    /** {@link #keepFor} as a duration. */
    public Optional<Duration> keptFor() {
      return keepFor == null || keepFor.isEmpty() ? Optional.empty() : Optional.of(Api.duration(keepFor));
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Verify(
      @JsonPropertyDescription("Every how many backups one is verified: 1 for all of them.")
          @Required @Min(1) @Max(1000) Integer every) {}

  /** What each run is made of. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "!has(self.encryptionKeySecretRef) || has(self.destination)", message = "encryptionKeySecretRef goes with a destination")
  public record Template(
      @JsonPropertyDescription("Full or Delta.")
          @Default("Full") KvorumBackupSpec.Type type,
      @JsonPropertyDescription("Where they go. Without it: where the cluster's spec.backup.destination says.")
          BackupSpec.Destination destination,
      @JsonPropertyDescription("Name of a Secret with the key to encrypt them with. Only with a destination; otherwise the cluster's counts.")
          @Size(max = 253) String encryptionKeySecretRef,
      @JsonPropertyDescription("What happens to the stored data when a backup's object is deleted, by retention too: Delete or Retain.")
          @Default("Delete") DeletionPolicy deletionPolicy) {
    static final Template DEFAULTS = new Template(null, null, null, null);

    public Template {
      type = type == null ? KvorumBackupSpec.Type.FULL : type;
      encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
      deletionPolicy = deletionPolicy == null ? DeletionPolicy.DELETE : deletionPolicy;
    }
  }
}
