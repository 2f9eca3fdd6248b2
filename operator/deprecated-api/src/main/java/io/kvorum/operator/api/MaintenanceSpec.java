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
import io.fabric8.kubernetes.api.model.Quantity;

/** Work on the database beside serving. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record MaintenanceSpec(
    @JsonPropertyDescription(
        "Scheduled defragmentation, which releases unused disk space on one member at a time. Default: never.")
        Defragmentation defragmentation,
    @JsonPropertyDescription("Scheduled compaction, which removes old revisions of keys. Default: only autoCompaction applies.")
        Compaction compaction,
    @JsonPropertyDescription(
        "What happens when the database reaches its quota: Alert (a condition reports it) or CompactAndDefragment (the operator frees space "
            + "and allows writes again).")
        @Default("Alert") OnQuotaExceeded onQuotaExceeded) {
  /** No schedule, a full database is only reported. */
  public static final MaintenanceSpec DEFAULTS = new MaintenanceSpec(null, null, null);

  public MaintenanceSpec {
    onQuotaExceeded = onQuotaExceeded == null ? OnQuotaExceeded.ALERT : onQuotaExceeded;
  }

  /** Scheduled reclaiming of space, one member after the other, begun in update.maintenanceWindows only. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Defragmentation(
      @JsonPropertyDescription(
          "A cron expression with five fields, for example 30 4 * * 0. The defragmentation starts only within update.maintenanceWindows.")
          @Required @Size(max = 128) String schedule,
      @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin.")
          @Default("UTC") @Size(max = 64) String timeZone,
      @JsonPropertyDescription("A member is defragmented only if at least this percentage of its database is unused.")
          @Default("30") @Min(0) @Max(100) Integer fragmentationAbove,
      @JsonPropertyDescription("A member is defragmented only if that releases at least this much space.")
          @Default("64Mi") Quantity minReclaim) {
    public Defragmentation {
      timeZone = timeZone == null ? "UTC" : timeZone;
      fragmentationAbove = fragmentationAbove == null ? 30 : fragmentationAbove;
      minReclaim = minReclaim == null ? new Quantity("64Mi") : minReclaim;
    }
  }

  /** Scheduled compaction. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Compaction(
      @JsonPropertyDescription("A cron expression with five fields, for example 0 4 * * *.")
          @Required @Size(max = 128) String schedule,
      @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin.")
          @Default("UTC") @Size(max = 64) String timeZone,
      @JsonPropertyDescription("How many of the newest revisions to keep.")
          @Default("1000") @Min(0) Long keepRevisions) {
    public Compaction {
      timeZone = timeZone == null ? "UTC" : timeZone;
      keepRevisions = keepRevisions == null ? 1000 : keepRevisions;
    }
  }

  /** What happens when the database reaches its quota. */
  public enum OnQuotaExceeded {
    @JsonProperty("Alert")
    ALERT,
    @JsonProperty("CompactAndDefragment")
    COMPACT_AND_DEFRAGMENT
  }
}
