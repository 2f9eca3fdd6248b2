package io.kvorum.operator.status;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.event.Readiness;
import io.kvorum.operator.event.Text;
import io.kvorum.operator.observe.Observation;
import io.kvorum.operator.plan.Operation;
import io.kvorum.operator.plan.Plan;
import io.kvorum.operator.plan.Plan.Reason;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Gives every waiting operation a message with the reason, whichever rule decided the reconcile.
 */
public final class OperationStatuses {
  private static final int MESSAGE_BYTES = 1_000;

  private OperationStatuses() {}

  /** Returns the statuses to write, by name: the plan's, and those whose wait has changed. */
  public static Map<String, KvorumOperationStatus> of(Observation observation, Plan plan) {
    Map<String, KvorumOperationStatus> statuses = new HashMap<>(plan.operations());
    if (!observation.facts().holdsLease()) {
      return statuses;
    }
    String running = plan.currentAction().map(CurrentAction::operation).orElse("");
    Optional<String> older = Optional.empty();
    for (KvorumOperation operation : observation.operations()) {
      String name = operation.getMetadata().getName();
      KvorumOperationStatus stored =
          Objects.requireNonNullElse(operation.getStatus(), KvorumOperationStatus.EMPTY);
      boolean queued = Operation.queued(operation.getSpec());
      if (!statuses.containsKey(name)
          && !name.equals(running)
          && waits(operation.getSpec(), stored)) {
        // It gets no startedAt and no Event yet, because its deadline begins when it runs.
        KvorumOperationStatus waiting =
            KvorumOperationStatusBuilder.builder(stored)
                .observedGeneration(operation.getMetadata().getGeneration())
                .type(Operation.type(operation.getSpec()))
                .message(
                    Text.bytes(message(plan, queued ? older : Optional.empty()), MESSAGE_BYTES))
                .build();
        if (!waiting.equals(operation.getStatus())) {
          statuses.put(name, waiting);
        }
      }
      if (older.isEmpty() && queued && !statuses.getOrDefault(name, stored).phase().isFinal()) {
        older = Optional.of(name);
      }
    }
    return statuses;
  }

  /** Returns the conditions that follow from the phase. */
  public static List<Condition> conditions(KvorumOperationStatus status, Instant now) {
    Readiness.State state =
        switch (status.phase()) {
          case PENDING, RUNNING -> Readiness.State.PROGRESSING;
          case SUCCEEDED -> Readiness.State.READY;
          case FAILED, REJECTED -> Readiness.State.FAILED;
        };
    return new Readiness(state, Api.word(status.phase()), status.message())
        .addTo(status.conditions(), status.observedGeneration(), now);
  }

  /** Three types of operation also wait between their steps. The others set their own message. */
  private static boolean waits(KvorumOperationSpec spec, KvorumOperationStatus status) {
    return status.phase() == Phase.PENDING
        || (status.phase() == Phase.RUNNING
            && (spec.restart() != null
                || spec.replaceMember() != null
                || spec.rotateCertificates() != null));
  }

  private static String message(Plan plan, Optional<String> older) {
    Plan.Progress progress = plan.progress();
    if (progress.reason() == Reason.PAUSED) {
      return "waits until spec.paused of the cluster is false";
    }
    if (older.isPresent()) {
      return "waits for the older operation " + older.get();
    }
    return switch (progress.reason()) {
      case STABLE -> "waits for the operator's current step";
      case BLOCKED -> "waits before " + progress.text();
      default ->
          "waits for the cluster ("
              + Api.word(progress.reason())
              + ")"
              + (progress.message().isEmpty() ? "" : ": " + progress.message());
    };
  }
}
