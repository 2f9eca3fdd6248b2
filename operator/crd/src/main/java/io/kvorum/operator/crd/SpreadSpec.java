package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;

/** How the members are spread. A component that is not set is null. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record SpreadSpec(
    @JsonPropertyDescription(
            "Makes the spread over nodes (Node) or zones (Zone) mandatory. A pod that would break"
                + " it stays Pending. Default: the spread is only preferred.")
        Domain require,
    @JsonPropertyDescription(
            "How long a better node must be usable before a member moves there, for example 1h, or"
                + " never. Default: the annotation kvorum.io/rebalance-after, or 5m.")
        @Pattern("^(never|[0-9]{1,6}[smhd])$")
        String rebalanceAfter) {

  /** A failure domain. */
  public enum Domain implements Api.Word {
    NODE,
    ZONE
  }
}
