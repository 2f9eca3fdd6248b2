package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.OldVersion;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;

/**
 * Holds back the deletion of a cluster with {@code deletion.protect} that admission did not refuse.
 * That happens without the admission policy, and when the CRD is deleted. The finalizer stays, and
 * members that lose their pod get a new one, until the user switches the protection off.
 */
public final class DeletionProtection implements Rung {
  private static final Upkeep UPKEEP = new Upkeep();

  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (!situation.cluster().isMarkedForDeletion() || !situation.spec().protectedFromDeletion()) {
      return false;
    }
    if (situation.currentAction().isPresent()) {
      draft.ended();
    }
    if (situation.facts().namespaceEnds()) {
      draft.progress(
          Reason.WAITING_FOR_USER,
          "the namespace is being deleted, and Kubernetes stops the members; it waits for this"
              + " cluster until you set spec.deletion.protect to false");
      return true;
    }
    draft.progress(
        Reason.WAITING_FOR_USER,
        "the cluster was deleted while spec.deletion.protect is true, so its members and PVCs stay;"
            + " set the field to false to finish the deletion. To keep the cluster, delete it again"
            + " with --cascade=orphan and then create it again");
    if (!situation.spec().paused()
        && !draft.memory().hibernated()
        && !OldVersion.isInUse(situation)) {
      UPKEEP.keepRunning(situation, draft);
    }
    return true;
  }
}
