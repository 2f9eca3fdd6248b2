package io.kvorum.operator.cluster.rule.operation;

import io.kvorum.operator.cluster.operation.Task;
import io.kvorum.operator.cluster.operation.Tasks;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;

/**
 * Runs the verifications of backups. They touch no member, so they wait neither for each other nor
 * for a quorum, whose loss is when users most need to know whether a backup can be restored.
 */
public final class Verifications implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    Tasks.waiting(situation, Task.Lane.BACKUPS).forEach(task -> Tasks.step(situation, task, draft));
    return draft.acts();
  }
}
