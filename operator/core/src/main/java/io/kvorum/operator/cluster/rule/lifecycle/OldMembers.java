package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.OldVersion;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.rule.Rung;
import java.util.Optional;

/**
 * Keeps all rules of lower priority away from a cluster with an {@link OldVersion}. The user can
 * still hibernate it, which is the way to a supported version.
 */
public final class OldMembers implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (!OldVersion.isInUse(situation)) {
      return false;
    }
    // As in any other cluster, a pause, a recovery and a restore come before a hibernation.
    boolean mayHibernate = !situation.spec().paused() && !situation.recovering();
    if (mayHibernate && new Hibernation().decide(situation, draft)) {
      return true;
    }
    Optional<SpecCheck.Refusal> refusal = SpecCheck.check(situation);
    if (refusal.isPresent()) {
      draft.progress(Reason.FROZEN, refusal.get().message());
    } else {
      // This reconcile stores the new version, and the next one starts the members with it.
      draft.progress(Reason.WAKING, "starting the members");
      draft.requeue(Draft.PROMPT);
    }
    return true;
  }
}
