package io.kvorum.operator.api;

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
public record UpdateSpec(
    @JsonPropertyDescription(
        "Who restarts members after a change: Rolling (the operator, one after the other, the leader last) or Manual (you, by deleting pods or with a "
            + "KvorumOperation).")
        @Default("Rolling") Strategy strategy,
    @JsonPropertyDescription(
        "What happens when the leader alone is left to be restarted: TransferThenRestart hands its leadership over first, WaitForUser leaves it to you.")
        @Default("TransferThenRestart") Leader leader,
    @JsonPropertyDescription("Seconds between two members, in which the first has to stay well.")
        @Default("10") @Min(0) @Max(86400) Integer minReadySeconds,
    @JsonPropertyDescription("How many entries of the log a member may be behind the leader and still count as caught up.")
        @Default("1000") @Min(0) Long maxLagEntries,
    @JsonPropertyDescription("Seconds that one member may take before its update counts as failed.")
        @Default("1800") @Min(1) @Max(604800) Integer progressDeadlineSeconds,
    @JsonPropertyDescription(
        "Times in which members may be restarted for a change, for example [{schedule: \"0 4 * * *\", durationMinutes: 120}]. Without any: at any time.")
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
  public record Window(
      @JsonPropertyDescription("When it opens: a cron expression of five fields (minute, hour, day of month, month, day of week), for example 0 4 * * 0.")
          @Required @Size(max = 128) String schedule,
      @JsonPropertyDescription("Minutes that it stays open. Without it: 60.")
          @Min(1) @Max(10080) Integer durationMinutes,
      @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin. Without it: UTC.")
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
