package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** How a schedule is doing. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumBackupScheduleStatus(
    @JsonPropertyDescription("The generation of the spec that was last reconciled.")
        Long observedGeneration,
    @JsonPropertyDescription(
            "The last scheduled time for which a backup was started or recorded as missed.")
        @Size(max = 64)
        String lastScheduleTime,
    @JsonPropertyDescription("The next scheduled time.") @Size(max = 64) String nextScheduleTime,
    @JsonPropertyDescription("Name of the newest completed KvorumBackup.") @Size(max = Api.NAME)
        String lastSuccessfulBackup,
    @JsonPropertyDescription("Name of the newest verified KvorumBackup.") @Size(max = Api.NAME)
        String lastVerifiedBackup,
    @JsonPropertyDescription("Name of the running KvorumBackup, if any.") @Size(max = Api.NAME)
        String active,
    @JsonPropertyDescription("The number of scheduled times for which no backup was taken.")
        Long missedRuns,
    @JsonPropertyDescription("The number of backups started since the schedule was created.")
        Long runs,
    @JsonPropertyDescription("What is wrong with the schedule. Empty if nothing is.")
        @Size(max = Api.MESSAGE)
        String message,
    @JsonPropertyDescription("The conditions Ready and Stalled.") @Size(max = 8)
        List<Condition> conditions) {
  /** Of a schedule that nobody has looked at. */
  public static final KvorumBackupScheduleStatus EMPTY =
      new KvorumBackupScheduleStatus(null, null, null, null, null, null, null, null, null, null);

  public KvorumBackupScheduleStatus {
    lastScheduleTime = Api.orEmpty(lastScheduleTime);
    nextScheduleTime = Api.orEmpty(nextScheduleTime);
    lastSuccessfulBackup = Api.orEmpty(lastSuccessfulBackup);
    lastVerifiedBackup = Api.orEmpty(lastVerifiedBackup);
    active = Api.orEmpty(active);
    missedRuns = missedRuns == null ? 0 : missedRuns;
    runs = runs == null ? 0 : runs;
    message = Api.orEmpty(message);
    conditions = conditions == null ? List.of() : List.copyOf(conditions);
  }
}
