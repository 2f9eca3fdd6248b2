package io.kvorum.operator.crd;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Size;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;

/** How far an operation has come. Succeeded, Failed and Rejected are final. */
@RecordBuilder
@JsonInclude(JsonInclude.Include.NON_EMPTY)
public record KvorumOperationStatus(
    @JsonPropertyDescription("The generation of the spec that was last reconciled.")
        Long observedGeneration,
    @JsonPropertyDescription(
            "The phase of the operation. Succeeded, Failed and Rejected are final. Rejected means"
                + " that nothing was changed.")
        Phase phase,
    @JsonPropertyDescription("The type of the operation, for example TransferLeader.")
        @Size(max = 64)
        String type,
    @JsonPropertyDescription("The current step.") @Size(max = 64) String step,
    @JsonPropertyDescription("When the operation started.") @Size(max = 64) String startedAt,
    @JsonPropertyDescription("When the operation finished.") @Size(max = 64) String finishedAt,
    @JsonPropertyDescription("The result of the operation, or what it is waiting for.")
        @Size(max = Api.MESSAGE)
        String message,
    @JsonPropertyDescription(
            "The result of a recovery or a restore, while the cluster scales up again.")
        @Size(max = Api.MESSAGE)
        String reached,
    @JsonPropertyDescription(
            "The conditions Ready, after a success, and Stalled, after a failure or rejection.")
        @Size(max = 8)
        List<Condition> conditions) {
  /** Of an operation that nobody has looked at. */
  public static final KvorumOperationStatus EMPTY = KvorumOperationStatusBuilder.builder().build();

  public KvorumOperationStatus {
    phase = phase == null ? Phase.PENDING : phase;
    conditions = conditions == null ? List.of() : List.copyOf(conditions);
    type = Api.orEmpty(type);
    step = Api.orEmpty(step);
    startedAt = Api.orEmpty(startedAt);
    finishedAt = Api.orEmpty(finishedAt);
    message = Api.orEmpty(message);
    reached =
        reached == null && phase == Phase.RUNNING
            ? LegacyStatus.reached(message)
            : Api.orEmpty(reached);
  }

  /** Of an operation after which no cluster grows again. */
  public KvorumOperationStatus(
      Long observedGeneration,
      Phase phase,
      String type,
      String step,
      String startedAt,
      String finishedAt,
      String message) {
    this(observedGeneration, phase, type, step, startedAt, finishedAt, message, null, null);
  }

  /** Where it is in its life. */
  public enum Phase implements Api.Word {
    PENDING,
    RUNNING,
    SUCCEEDED,
    FAILED,
    /** A precondition did not hold and nothing was touched. */
    REJECTED;

    /** Nothing follows. */
    public boolean isFinal() {
      return this == SUCCEEDED || this == FAILED || this == REJECTED;
    }
  }
}
