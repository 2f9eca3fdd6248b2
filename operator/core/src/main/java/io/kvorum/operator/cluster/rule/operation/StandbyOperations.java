package io.kvorum.operator.cluster.rule.operation;

import io.kvorum.operator.cluster.operation.PromoteTask;
import io.kvorum.operator.cluster.operation.Task;
import io.kvorum.operator.cluster.operation.Tasks;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.rule.Rung;
import java.util.Comparator;
import java.util.Optional;

/**
 * Runs the operations promote and follow. They touch no member, and a failover cannot wait, so they
 * overtake procedures and older operations. They need only a quorum. One runs at a time: a forced
 * promotion first, and otherwise the oldest.
 */
public final class StandbyOperations implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<Task> next =
        Tasks.waiting(situation, Task.Lane.STANDBY).stream()
            .min(Comparator.comparing(task -> !isForced(task)));
    if (next.isEmpty()) {
      return false;
    }
    draft.requeue(Draft.PROMPT);
    if (StandbyFacts.reported(situation).isPresent() && !situation.recovering()) {
      Tasks.step(situation, next.get(), draft);
    }
    return draft.acts();
  }

  private static boolean isForced(Task task) {
    return task instanceof PromoteTask promotion && promotion.request().force();
  }
}
