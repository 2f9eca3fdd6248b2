package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Size;

/** The server's own compaction. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record AutoCompactionSpec(
    @JsonPropertyDescription("Whether retention is a duration (Periodic) or a number of revisions (Revision).")
        @Default("Periodic") Mode mode,
    @JsonPropertyDescription("How much history to keep: a duration such as 1h, or a number of revisions such as 10000.")
        @Default("1h") @Size(max = 32) String retention) {
  public AutoCompactionSpec {
    mode = mode == null ? Mode.PERIODIC : mode;
    retention = retention == null ? "1h" : retention;
  }

  /** What the retention counts. */
  public enum Mode {
    @JsonProperty("Periodic")
    PERIODIC,
    @JsonProperty("Revision")
    REVISION
  }
}
