package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;

/** How far an operation has come. Succeeded, Failed and Rejected are final. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumOperationStatus(
    @JsonPropertyDescription("Generation of the specification that the last pass worked from.")
        Long observedGeneration,
    @JsonPropertyDescription("How far it has come. Succeeded, Failed and Rejected are final; after Rejected nothing was touched.")
        Phase phase,
    @JsonPropertyDescription("Which operation it is, for example TransferLeader.")
        @Size(max = 64) String type,
    @JsonPropertyDescription("What it is at.")
        @Size(max = 64) String step,
    @JsonPropertyDescription("When it began.")
        @Size(max = 64) String startedAt,
    @JsonPropertyDescription("When it ended.")
        @Size(max = 64) String finishedAt,
    @JsonPropertyDescription("What came of it, or what it waits for.")
        @Size(max = Api.MESSAGE) String message,
    @JsonPropertyDescription("What a recovery or a restore has reached, while the cluster grows again after it.")
        @Size(max = Api.MESSAGE) String reached) {
  /** Of an operation that nobody has looked at. */
  public static final KvorumOperationStatus EMPTY = KvorumOperationStatusBuilder.builder().build();

  public KvorumOperationStatus {
    phase = phase == null ? Phase.PENDING : phase;
    type = Api.orEmpty(type);
    step = Api.orEmpty(step);
    startedAt = Api.orEmpty(startedAt);
    finishedAt = Api.orEmpty(finishedAt);
    message = Api.orEmpty(message);
    reached = reached == null && phase == Phase.RUNNING ? LegacyStatus.reached(message) : Api.orEmpty(reached);
  }

  /** Of an operation after which no cluster grows again. */
  public KvorumOperationStatus(Long observedGeneration, Phase phase, String type, String step, String startedAt, String finishedAt, String message) {
    this(observedGeneration, phase, type, step, startedAt, finishedAt, message, null);
  }

  /** Where it is in its life. */
  public enum Phase {
    @JsonProperty("Pending")
    PENDING,
    @JsonProperty("Running")
    RUNNING,
    @JsonProperty("Succeeded")
    SUCCEEDED,
    @JsonProperty("Failed")
    FAILED,
    /** A precondition did not hold and nothing was touched. */
    @JsonProperty("Rejected")
    REJECTED;

    /** Nothing follows. */
    public boolean isFinal() {
      return this == SUCCEEDED || this == FAILED || this == REJECTED;
    }
  }
}
