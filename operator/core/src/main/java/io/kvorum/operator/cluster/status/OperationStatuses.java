package io.kvorum.operator.cluster.status;

import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.operation.Task;
import io.kvorum.operator.cluster.operation.Tasks;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.shared.status.Readiness;
import io.kvorum.operator.shared.status.Text;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Gives every unfinished operation its current step and what it waits for, whichever rule decided
 * the reconcile.
 */
public final class OperationStatuses {
  private static final int MESSAGE_BYTES = 1_000;

  /** The step of an operation between its procedures. */
  private static final String WAIT = "Wait";

  private OperationStatuses() {}

  /** Returns the statuses to write, by name: the plan's, and those whose wait has changed. */
  public static Map<String, KvorumOperationStatus> of(Observation observation, Plan plan) {
    Map<String, KvorumOperationStatus> statuses = new HashMap<>(plan.operations());
    if (!observation.facts().holdsLease()) {
      return statuses;
    }
    Situation situation = new Situation(observation);
    // An operation whose procedure ends in this reconcile gets its result in the next one.
    String running =
        plan.currentAction().or(situation::currentAction).map(CurrentAction::operation).orElse("");
    for (Task.Lane lane : Task.Lane.values()) {
      List<Task> tasks =
          Tasks.waiting(situation, lane).stream()
              .filter(task ->
                  !statuses.getOrDefault(task.name(), task.operation().known()).phase().isFinal())
              .toList();
      for (Task task : tasks) {
        KvorumOperationStatus before = statuses.getOrDefault(task.name(), task.operation().known());
        KvorumOperationStatusBuilder status =
            KvorumOperationStatusBuilder.builder(before)
                .observedGeneration(task.operation().getMetadata().getGeneration())
                .type(task.operation().getSpec().type());
        if (task.name().equals(running) && before.phase() == Phase.RUNNING) {
          plan.currentAction()
              .ifPresent(
                  action -> status.step(action.step()).message(doing(situation, plan, action)));
        } else if (lane == Task.Lane.MEMBERS) {
          Task next =
              tasks.stream()
                  .filter(one -> one.name().equals(running))
                  .findFirst()
                  .orElse(tasks.getFirst());
          status
              .step(task.started() ? WAIT : "")
              .message(
                  waiting(plan, Optional.of(next).filter(one -> !one.name().equals(task.name()))));
        } else if (before.phase() == Phase.PENDING) {
          status.message(waiting(plan, Optional.empty()));
        }
        KvorumOperationStatus after =
            status.message(Text.bytes(status.message(), MESSAGE_BYTES)).build();
        if (statuses.containsKey(task.name()) || !after.equals(task.operation().getStatus())) {
          statuses.put(task.name(), after);
        }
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

  private static String doing(Situation situation, Plan plan, CurrentAction action) {
    if (plan.progress().reason() == Reason.PAUSED || plan.progress().message().isEmpty()) {
      return waiting(plan, Optional.empty());
    }
    String pod =
        situation
            .member(action.member())
            .flatMap(MemberView::pod)
            .filter(found -> !found.waitingReason().isEmpty())
            .map(found -> "; waits for the pod of " + found.member() + ": " + found.waitingReason())
            .orElse("");
    return plan.progress().text() + pod;
  }

  private static String waiting(Plan plan, Optional<Task> ahead) {
    Plan.Progress progress = plan.progress();
    if (progress.reason() == Reason.PAUSED) {
      return "waits until spec.paused of the cluster is false";
    }
    if (ahead.isPresent()) {
      return "waits for the "
          + (ahead.get().replacesData() ? "urgent" : "older")
          + " operation "
          + ahead.get().name();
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
