package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import java.util.List;

/** How changes reach running members. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record UpdateSpec(
    @JsonPropertyDescription(
        "Who restarts the members after a change: Rolling (the operator, one at a time and the leader last) or Manual (you, by deleting pods "
            + "or with a KvorumOperation).")
        @Default("Rolling") Strategy strategy,
    @JsonPropertyDescription(
        "What happens when only the leader is left to restart. TransferThenRestart transfers its leadership and restarts it. WaitForUser leaves that to you.")
        @Default("TransferThenRestart") Leader leader,
    @JsonPropertyDescription("How many seconds a restarted member must stay healthy before the next one is restarted.")
        @Default("10") @Min(0) @Max(86400) Integer minReadySeconds,
    @JsonPropertyDescription("How many Raft log entries a member may lag behind the leader and still count as caught up.")
        @Default("1000") @Min(0) Long maxLagEntries,
    @JsonPropertyDescription("How many seconds the update of one member may take without progress before it counts as failed.")
        @Default("1800") @Min(1) @Max(604800) Integer progressDeadlineSeconds,
    @JsonPropertyDescription(
        "The time windows in which members may be restarted for a change, for example [{schedule: \"0 4 * * *\", durationMinutes: 120}]. Default: any time.")
        @Size(max = 16) List<Window> maintenanceWindows) {
  /** Rolling, with a transfer of the leader, at any time. */
  public static final UpdateSpec DEFAULTS = new UpdateSpec(null, null, null, null, null, null);

  public UpdateSpec {
    strategy = strategy == null ? Strategy.ROLLING : strategy;
    leader = leader == null ? Leader.TRANSFER_THEN_RESTART : leader;
    minReadySeconds = minReadySeconds == null ? 10 : minReadySeconds;
    maxLagEntries = maxLagEntries == null ? 1000 : maxLagEntries;
    progressDeadlineSeconds = progressDeadlineSeconds == null ? 1800 : progressDeadlineSeconds;
    maintenanceWindows = maintenanceWindows == null ? List.of() : List.copyOf(maintenanceWindows);
  }

  /** A time in which rollouts may start. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Window(
      @JsonPropertyDescription(
          "When the window opens, as a cron expression with five fields (minute, hour, day of month, month, day of week), for example 0 4 * * 0.")
          @Required @Size(max = 128) String schedule,
      @JsonPropertyDescription("How many minutes the window stays open. Default: 60.")
          @Min(1) @Max(10080) Integer durationMinutes,
      @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin. Default: UTC.")
          @Size(max = 64) String timeZone) {
    public Window {
      durationMinutes = durationMinutes == null ? 60 : durationMinutes;
      timeZone = timeZone == null ? "UTC" : timeZone;
    }
  }

  /** Who restarts members. */
  public enum Strategy {
    /** The operator, one after the other. */
    @JsonProperty("Rolling")
    ROLLING,
    /** The user, by deleting pods or by a KvorumOperation. */
    @JsonProperty("Manual")
    MANUAL
  }

  /** What happens when only the leader is left to be restarted. */
  public enum Leader {
    @JsonProperty("TransferThenRestart")
    TRANSFER_THEN_RESTART,
    @JsonProperty("WaitForUser")
    WAIT_FOR_USER
  }
}
