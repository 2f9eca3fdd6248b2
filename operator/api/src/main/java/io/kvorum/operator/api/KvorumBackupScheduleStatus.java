package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;

/** How a schedule is doing. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumBackupScheduleStatus(
    @JsonPropertyDescription("Generation of the specification that the last pass worked from.")
        Long observedGeneration,
    @JsonPropertyDescription("Moment of the schedule that was last served by a backup, or given up as missed.")
        @Size(max = 64) String lastScheduleTime,
    @JsonPropertyDescription("The next moment.")
        @Size(max = 64) String nextScheduleTime,
    @JsonPropertyDescription("Name of the newest KvorumBackup that was completed.")
        @Size(max = Api.NAME) String lastSuccessfulBackup,
    @JsonPropertyDescription("Name of the newest one that is verified.")
        @Size(max = Api.NAME) String lastVerifiedBackup,
    @JsonPropertyDescription("Name of the one under way; empty for none.")
        @Size(max = Api.NAME) String active,
    @JsonPropertyDescription("Moments of the schedule that no backup served.")
        Long missedRuns,
    @JsonPropertyDescription("Backups begun since the schedule was made.")
        Long runs,
    @JsonPropertyDescription("What is wrong with it; empty when nothing is.")
        @Size(max = Api.MESSAGE) String message) {
  /** Of a schedule that nobody has looked at. */
  public static final KvorumBackupScheduleStatus EMPTY = new KvorumBackupScheduleStatus(null, null, null, null, null, null, null, null, null);

  public KvorumBackupScheduleStatus {
    lastScheduleTime = Api.orEmpty(lastScheduleTime);
    nextScheduleTime = Api.orEmpty(nextScheduleTime);
    lastSuccessfulBackup = Api.orEmpty(lastSuccessfulBackup);
    lastVerifiedBackup = Api.orEmpty(lastVerifiedBackup);
    active = Api.orEmpty(active);
    missedRuns = missedRuns == null ? 0 : missedRuns;
    runs = runs == null ? 0 : runs;
    message = Api.orEmpty(message);
  }
}
