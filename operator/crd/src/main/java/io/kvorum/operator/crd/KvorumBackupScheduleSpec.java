package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import java.time.Duration;
import java.util.Optional;

/** When backups are taken and how long they are kept. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value = "self.clusterRef == oldSelf.clusterRef",
    message = "clusterRef cannot be changed")
public record KvorumBackupScheduleSpec(
    @JsonPropertyDescription(
            "Name of the KvorumCluster in the same namespace. It cannot be changed.")
        @Required
        @Size(min = 1, max = 40)
        String clusterRef,
    @JsonPropertyDescription(
            "A cron expression with five fields (minute, hour, day of month, month, day of week),"
                + " for example 0 3 * * * for every night at 03:00.")
        @Required
        @Size(min = 1, max = 128)
        String schedule,
    @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin.")
        @Default("UTC")
        @Size(max = 64)
        String timeZone,
    @JsonPropertyDescription(
            "Whether new backups are suspended. Retention still deletes old backups.")
        @Default("false")
        Boolean suspend,
    @JsonPropertyDescription(
            "A backup is skipped if it cannot start within this many seconds of its scheduled time."
                + " Default: it starts however late it is.")
        @Min(10)
        @Max(31536000)
        Long startingDeadlineSeconds,
    @JsonPropertyDescription("Which backups are kept.") @Required Retention retention,
    @JsonPropertyDescription("How often a backup is verified by restoring it. Default: never.")
        Verify verify,
    @JsonPropertyDescription("The settings of each backup.") Template template,
    @JsonPropertyDescription(
            "Takes the first backup as soon as the cluster is ready. The schedule is then ready"
                + " only after a backup has succeeded. Default: false.")
        Boolean immediate) {
  public KvorumBackupScheduleSpec {
    timeZone = timeZone == null || timeZone.isEmpty() ? "UTC" : timeZone;
    suspend = suspend != null && suspend;
    template = template == null ? Template.DEFAULTS : template;
  }

  /**
   * Which runs are kept: those that one of the two names. A chain is kept or deleted as a whole;
   * the newest one and the newest verified one are always kept.
   */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(
      value = "has(self.keepLast) || has(self.keepFor)",
      message = "retention requires keepLast or keepFor")
  public record Retention(
      @JsonPropertyDescription(
              "How many successful backups to keep, for example 14. A backup is kept if this or"
                  + " keepFor covers it. The newest backup and the newest verified one are always"
                  + " kept.")
          @Min(1)
          @Max(1000)
          Integer keepLast,
      @JsonPropertyDescription(
              "How long to keep backups after they have completed, for example 30d.")
          @Size(max = 32)
          @Pattern(Api.DURATION)
          String keepFor) {
    /** {@link #keepFor} as a duration. */
    public Optional<Duration> keptFor() {
      return keepFor == null || keepFor.isEmpty()
          ? Optional.empty()
          : Optional.of(Api.duration(keepFor));
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  public record Verify(
      @JsonPropertyDescription("Verifies every Nth backup. With 1, all backups are verified.")
          @Required
          @Min(1)
          @Max(1000)
          Integer every) {}

  /** What each run is made of. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(
      value = "!has(self.encryptionKeySecretRef) || has(self.destination)",
      message = "encryptionKeySecretRef requires a destination")
  public record Template(
      @JsonPropertyDescription("The type of the backups: Full, or Delta for incremental backups.")
          @Default("Full")
          KvorumBackupSpec.Type type,
      @JsonPropertyDescription(
              "Where the backups are stored. Default: the cluster's spec.backup.destination.")
          BackupSpec.Destination destination,
      @JsonPropertyDescription(
              "Name of a Secret with the encryption key. It requires destination. If destination is"
                  + " not set, the cluster's key is used.")
          @Size(max = 253)
          String encryptionKeySecretRef,
      @JsonPropertyDescription(
              "Whether the stored data is deleted (Delete) or kept (Retain) when a KvorumBackup is"
                  + " deleted, whether by you or by retention.")
          @Default("Delete")
          DeletionPolicy deletionPolicy) {
    static final Template DEFAULTS = new Template(null, null, null, null);

    public Template {
      type = type == null ? KvorumBackupSpec.Type.FULL : type;
      encryptionKeySecretRef = Api.orEmpty(encryptionKeySecretRef);
      deletionPolicy = deletionPolicy == null ? DeletionPolicy.DELETE : deletionPolicy;
    }
  }
}
