package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import java.util.Set;

/** One fact about an object, for automation. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record Condition(
    @JsonPropertyDescription("The type of the condition, for example Ready.")
        @Required @Size(max = 64) String type,
    @JsonPropertyDescription("True, False or Unknown.")
        @Required Status status,
    @JsonPropertyDescription("A machine-readable reason for the status.")
        @Required @Size(max = 128) String reason,
    @JsonPropertyDescription("A human-readable explanation of the status, and what to do about it.")
        @Size(max = Api.MESSAGE) String message,
    @JsonPropertyDescription("When the status last changed.")
        @Size(max = 64) String lastTransitionTime,
    @JsonPropertyDescription("The generation of the resource that the condition describes.")
        Long observedGeneration) {
  private static final Set<String> GOOD_WHEN_FALSE = Set.of("Progressing", "Degraded", "OperatorAttention");

  public Condition {
    message = Api.orEmpty(message);
    lastTransitionTime = Api.orEmpty(lastTransitionTime);
  }

  /** Whether it is not as it should be: most are good when they hold, some when they do not. */
  public boolean trouble() {
    // A healthy cluster may have no version to return to.
    return !"RollbackPossible".equals(type) && status != (GOOD_WHEN_FALSE.contains(type) ? Status.FALSE : Status.TRUE);
  }

  /** It holds, or it does not, or nobody knows. */
  public enum Status {
    @JsonProperty("True")
    TRUE,
    @JsonProperty("False")
    FALSE,
    @JsonProperty("Unknown")
    UNKNOWN
  }
}
