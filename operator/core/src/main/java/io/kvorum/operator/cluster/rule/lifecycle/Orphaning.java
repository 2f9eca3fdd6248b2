package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.shared.status.EventReason;

/**
 * A deletion with {@code --cascade=orphan} removes only the KvorumCluster. Pods, PVCs and all other
 * objects stay, whatever the retention policy says, and the next KvorumCluster of this name adopts
 * them.
 */
public final class Orphaning implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (!situation.observation().inventory().orphaned()) {
      return false;
    }
    if (situation.currentAction().isPresent()) {
      draft.ended();
    }
    String what =
        "the members keep running without the operator until a KvorumCluster of this name adopts"
            + " them";
    draft.progress(Reason.DELETING, what);
    draft.event(EventReason.DELETING, "", what);
    draft.act(new Action.OrphanMembers());
    return true;
  }
}
