package io.kvorum.operator.cluster.rule.update;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.procedure.Once;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.Optional;

/**
 * Before any member joins: users and roles are wanted and not enforced yet, so root is made and authentication enabled; or they were wanted and are no more, so it is
 * switched off. What was never asked for by the specification is left as it is: authentication that somebody enabled by hand stays.
 */
public final class Authentication implements Rung {
  /** It is known not to be as the specification has it. */
  public static boolean pending(Situation situation) {
    boolean wanted = situation.spec().wantsAuth();
    boolean ours = wanted || !situation.status().memory().rootSecret().isEmpty();
    return ours && !StandbyFacts.readOnly(situation) && situation.observation().store().authEnabled().map(enforced -> enforced != wanted).orElse(false);
  }

  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<Boolean> enforced = situation.observation().store().authEnabled();
    // A standby has the users of its source.
    if (enforced.isEmpty() || StandbyFacts.readOnly(situation)) {
      return false;
    }
    boolean wanted = situation.spec().wantsAuth();
    if (wanted == enforced.get()) {
      if (wanted && situation.status().memory().rootSecret().isEmpty()) {
        // The member has enabled it at its start.
        draft.event(EventReason.AUTH_ENABLED, "", "authentication is enabled");
      }
      draft.memory().rootSecret(wanted ? situation.cluster().rootSecret() : "");
      return false;
    }
    if (!pending(situation) || !situation.mayBegin() || SpecCheck.check(situation).isPresent()) {
      return false;
    }
    draft.memory().rootSecret(situation.cluster().rootSecret());
    CurrentAction action =
        wanted
            ? Steps.begin(Type.ENABLE_AUTH, "", Once.DO, situation.at(), Duration.ofHours(1), "", "enabling authentication")
            : Steps.begin(Type.DISABLE_AUTH, "", Once.DO, situation.at(), Duration.ofHours(1), "", "disabling authentication");
    draft.current(action);
    new Once().advance(situation, action, draft);
    return true;
  }
}
