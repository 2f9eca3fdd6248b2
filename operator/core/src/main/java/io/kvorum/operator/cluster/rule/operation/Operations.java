package io.kvorum.operator.cluster.rule.operation;

import io.kvorum.operator.cluster.operation.RecoverQuorumTask;
import io.kvorum.operator.cluster.operation.ReplaceMemberTask;
import io.kvorum.operator.cluster.operation.RestoreInPlaceTask;
import io.kvorum.operator.cluster.operation.Task;
import io.kvorum.operator.cluster.operation.Tasks;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.Aftermath;
import io.kvorum.operator.cluster.rule.Rung;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Runs the operations that work on the members, one at a time, in the order of {@link
 * Tasks#waiting}.
 */
public final class Operations implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    for (Task recovery : Tasks.growing(situation)) {
      if (Aftermath.advance(situation, recovery.operation(), draft)) {
        return true;
      }
    }
    return first(situation, _ -> true, draft);
  }

  /**
   * A request to replace a faulty voter overtakes older operations, which that voter may well be
   * blocking.
   */
  public static boolean replaceUnhealthy(Situation situation, Draft draft) {
    for (Task task : Tasks.waiting(situation, Task.Lane.MEMBERS)) {
      if (task instanceof ReplaceMemberTask replacement
          && replacement.repairs(situation)
          && Tasks.step(situation, task, draft)) {
        return true;
      }
    }
    return false;
  }

  public static boolean restoreInPlace(Situation situation, Draft draft) {
    return first(situation, RestoreInPlaceTask.class::isInstance, draft);
  }

  /** Only these can run without a quorum. A recovery comes first, because it keeps more data. */
  public static boolean recover(Situation situation, Draft draft) {
    return first(situation, RecoverQuorumTask.class::isInstance, draft)
        || restoreInPlace(situation, draft);
  }

  /**
   * A recovery that waited behind a pause or other work would otherwise run in the next outage, or
   * when the members wake up.
   */
  public static void rejectNeedlessRecoveries(Situation situation, Draft draft) {
    if (!situation.quorumAvailable() && !situation.hibernating()) {
      return;
    }
    for (Task task : Tasks.waiting(situation, Task.Lane.MEMBERS)) {
      if (task instanceof RecoverQuorumTask
          && !task.started()
          && !draft.concerns(task.operation())) {
        Tasks.refuse(situation, task, draft);
      }
    }
  }

  private static boolean first(Situation situation, Predicate<Task> wanted, Draft draft) {
    Optional<Task> task =
        Tasks.waiting(situation, Task.Lane.MEMBERS).stream().filter(wanted).findFirst();
    return task.isPresent() && Tasks.step(situation, task.get(), draft);
  }
}
