package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Size;
import java.util.Optional;

/** The server's own compaction. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record AutoCompactionSpec(
    @JsonPropertyDescription(
            "Whether retention is a duration (Periodic) or a number of revisions (Revision).")
        @Default("Periodic")
        Mode mode,
    @JsonPropertyDescription(
            "How much history to keep: a duration such as 1h or 7d in mode Periodic, where a number"
                + " without a unit means hours, or a number of revisions in mode Revision.")
        @Default("1h")
        @Size(max = 32)
        String retention) {
  public AutoCompactionSpec {
    mode = mode == null ? Mode.PERIODIC : mode;
    retention = retention == null ? "1h" : retention;
  }

  /** Returns the retention for the server, which like etcd knows no days. */
  public String serverRetention() {
    return retention.contains("d") && retention.matches(Api.DURATION)
        ? Api.duration(retention).toSeconds() + "s"
        : retention;
  }

  /**
   * Says what a retention without a unit means, because it is easily mistaken for revisions or
   * seconds.
   */
  public Optional<String> warning() {
    return mode == Mode.PERIODIC && retention.matches("0*[1-9][0-9]*")
        ? Optional.of(
            "autoCompaction.retention %1$s has no unit, and means %1$s hours; write %1$sh, or set mode Revision to keep %1$s revisions"
                .formatted(retention))
        : Optional.empty();
  }

  /** What the retention counts. */
  public enum Mode implements Api.Word {
    PERIODIC,
    REVISION
  }
}
