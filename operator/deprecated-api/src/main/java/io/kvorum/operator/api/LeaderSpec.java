package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import java.util.List;

/** Where the leader should be. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@JsonIgnoreProperties(ignoreUnknown = true)
public record LeaderSpec(
    @JsonPropertyDescription(
        "The zones in which the leader should run, in order of preference, for example [eu-1a, eu-1b]. List the zone with the most clients "
            + "first. Default: the leader stays where it was elected.")
        @Size(max = 16) List<@Size(max = 63) String> preferredZones) {
  public LeaderSpec {
    preferredZones = preferredZones == null ? List.of() : List.copyOf(preferredZones);
  }
}
