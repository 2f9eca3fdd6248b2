package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.time.Duration;

/** What the operator does about an unhealthy member. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record HealingSpec(
    @JsonPropertyDescription("How long a member may be unhealthy without progress before its pod is re-created on the same PVC.")
        @Default("5m") @Size(max = 32) @Pattern(Api.DURATION) String recreateAfter,
    @JsonPropertyDescription("How long a member may be unhealthy without progress before it is replaced by a new member with a new PVC. The other members must have a quorum.")
        @Default("15m") @Size(max = 32) @Pattern(Api.DURATION) String replaceAfter,
    @JsonPropertyDescription("How many times the pod is re-created before the member is replaced.")
        @Default("3") @Min(0) @Max(100) Integer maxAttempts) {
  /** After five and fifteen minutes, three attempts. */
  public static final HealingSpec DEFAULTS = new HealingSpec(null, null, null);

  public HealingSpec {
    recreateAfter = recreateAfter == null ? "5m" : recreateAfter;
    replaceAfter = replaceAfter == null ? "15m" : replaceAfter;
    maxAttempts = maxAttempts == null ? 3 : maxAttempts;
  }

  /** {@link #recreateAfter} as a duration. */
  public Duration untilRecreate() {
    return Api.duration(recreateAfter);
  }

  /** {@link #replaceAfter} as a duration. */
  public Duration untilReplace() {
    return Api.duration(replaceAfter);
  }
}
