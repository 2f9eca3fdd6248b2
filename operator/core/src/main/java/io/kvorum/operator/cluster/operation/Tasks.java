package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.Aftermath;
import io.kvorum.operator.cluster.procedure.Once;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.status.Text;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The life of an operation, which is the same for every {@link Task}.
 *
 * <ol>
 *   <li>One that has not started by its deadline fails, whatever it has waited for. No rule gets to
 *       see it.
 *   <li>It succeeds when its result is observed.
 *   <li>A refusal rejects it before its first step, and fails it afterwards.
 *   <li>It fails when no member has made progress within its deadline. A procedure that it has
 *       begun is still brought to a safe end.
 *   <li>Otherwise it takes its next step. One that replaces the data first ends the operations that
 *       work on the present members.
 * </ol>
 */
public final class Tasks {
  /** The step of an operation in the reconcile that begins its procedure. */
  public static final String BEGUN = "Begun";

  private static final String EXPIRED = "Expired";

  private Tasks() {}

  /**
   * Returns the tasks of a lane that may take a step, oldest first. Those that replace data
   * overtake the others.
   */
  public static List<Task> waiting(Situation situation, Task.Lane lane) {
    return unfinished(situation)
        .filter(task -> task.traits().lane() == lane)
        .filter(task -> !hasExpired(situation, task) && !isGrowing(situation, task))
        .sorted(Comparator.comparing(task -> !task.replacesData()))
        .toList();
  }

  /** Returns the operations that have replaced the data, and wait for their {@link Aftermath}. */
  public static List<Task> growing(Situation situation) {
    return unfinished(situation).filter(task -> isGrowing(situation, task)).toList();
  }

  private static Stream<Task> unfinished(Situation situation) {
    return situation.observation().operations().stream()
        .filter(operation -> !operation.known().phase().isFinal())
        .map(Task::of);
  }

  private static boolean isGrowing(Situation situation, Task task) {
    return task.replacesData() && Aftermath.of(situation, task.operation());
  }

  /** Fails the operations that have not started by their deadlines. */
  public static void expire(Situation situation, Draft draft) {
    for (Task task : unfinished(situation).filter(one -> hasExpired(situation, one)).toList()) {
      String message =
          "it did not start within %d s of its creation, and will not run; request it again under a new name if you still need it"
              .formatted(task.deadline().toSeconds());
      draft.operation(task.operation(), Phase.FAILED, EXPIRED, message + lastStatus(task));
    }
  }

  private static boolean hasExpired(Situation situation, Task task) {
    String created = Api.orEmpty(task.operation().getMetadata().getCreationTimestamp());
    return !task.started() && situation.since(created).compareTo(task.deadline()) > 0;
  }

  private static boolean hasProcedure(Situation situation, Task task) {
    return task.started() && procedureHasItsName(situation, task);
  }

  private static boolean procedureHasItsName(Situation situation, Task task) {
    CurrentAction action = situation.status().currentAction();
    return action != null && action.operation().equals(task.name());
  }

  private static String lastStatus(Task task) {
    String message = task.operation().known().message();
    return message.isEmpty() ? "" : " (last status: " + Text.bytes(message, 600) + ")";
  }

  /** Ends the task or takes its next step. It returns false if the task has to wait. */
  public static boolean step(Situation situation, Task task, Draft draft) {
    draft.requeue(Draft.PROMPT);
    if (task.traits().lane() != Task.Lane.MEMBERS && procedureHasItsName(situation, task)) {
      // The procedure of a deleted operation would take this one for its own.
      return false;
    }
    Optional<String> result = task.result(situation);
    if (result.isPresent()) {
      draft.operation(task.operation(), Phase.SUCCEEDED, "", result.get());
      return true;
    }
    if (refuse(situation, task, draft)) {
      return true;
    }
    KvorumOperationStatus status = task.operation().known();
    if (task.started()
        && MemberProgress.stalledFor(situation, status.startedAt()).compareTo(task.deadline())
            > 0) {
      draft.operation(
          task.operation(),
          Phase.FAILED,
          status.step(),
          "not done before the deadline" + lastStatus(task));
      return true;
    }
    if (task.replacesData()) {
      interruptOthers(situation, task, draft);
    }
    return task.advance(situation, draft);
  }

  /** Ends the task if it cannot succeed, and returns whether it did. */
  public static boolean refuse(Situation situation, Task task, Draft draft) {
    Optional<String> refusal = task.refusal(situation);
    refusal.ifPresent(why ->
        draft.operation(task.operation(), task.started() ? Phase.FAILED : Phase.REJECTED, "", why));
    return refusal.isPresent();
  }

  /** They would otherwise take the new members, or the end of their procedure, for their result. */
  private static void interruptOthers(Situation situation, Task urgent, Draft draft) {
    for (Task other : waiting(situation, Task.Lane.MEMBERS)) {
      boolean disrupts = other.started() && other.traits().impact() == Task.Impact.DISRUPTS;
      boolean exempt = other.name().equals(urgent.name()) || draft.hasEnded(other.operation());
      if (!exempt && (disrupts || hasProcedure(situation, other))) {
        draft.operation(
            other.operation(),
            Phase.FAILED,
            "",
            "it was interrupted by the operation "
                + urgent.name()
                + "; request it again when the cluster is healthy");
      }
    }
  }

  /** Begins a procedure unless a guard blocks it, and returns whether it did. */
  static boolean begin(Task task, Optional<Blocked> guards, Draft draft, Runnable procedure) {
    if (guards.isPresent()) {
      draft.blocked(guards.get(), "operation " + task.name());
      return false;
    }
    draft.operation(task.operation(), Phase.RUNNING, BEGUN, "");
    procedure.run();
    return true;
  }

  /** Begins a procedure of one action, which no guard blocks. */
  static boolean once(Situation situation, Task task, CurrentAction action, Draft draft) {
    draft.current(action);
    return begin(task, Optional.empty(), draft, () -> new Once().advance(situation, action, draft));
  }

  /**
   * Whether the task's procedure has succeeded. A task takes no step while its procedure runs, and
   * whatever fails or interrupts a procedure ends its operation.
   */
  static boolean procedureSucceeded(Situation situation, Task task) {
    return task.started() && !hasProcedure(situation, task);
  }
}
