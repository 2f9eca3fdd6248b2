package io.kvorum.operator.cluster.rule.running;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.AddMember;
import io.kvorum.operator.cluster.procedure.Defragment;
import io.kvorum.operator.cluster.procedure.Once;
import io.kvorum.operator.cluster.procedure.Procedure;
import io.kvorum.operator.cluster.procedure.RecoverQuorum;
import io.kvorum.operator.cluster.procedure.RelieveQuota;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.cluster.procedure.RestoreInPlace;
import io.kvorum.operator.cluster.procedure.TransferLeader;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;
import io.kvorum.operator.crd.CurrentAction;

/** What has begun is finished before anything else begins, unless {@link Preemption} ends it. While it waits, work that disturbs nobody may use the pass. */
public final class FinishCurrent implements Rung {
  private final Upkeep upkeep = new Upkeep();

  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.currentAction().isEmpty()) {
      return false;
    }
    CurrentAction action = situation.currentAction().get();
    if (!action.operation().isEmpty() && situation.operationOf(action).isEmpty() && hasDoneNothing(action)) {
      // The operation was withdrawn while it still showed as pending.
      draft.ended();
      return true;
    }
    if (Preemption.decide(situation, action, draft)) {
      return true;
    }
    if (retriesRefusedStep(action)) {
      upkeep.act(situation, draft, action.member());
      if (draft.acts()) {
        draft.progress(action.type() == CurrentAction.Type.ADD_MEMBER ? Reason.SCALING_UP : Reason.ROLLING_UPDATE, action.member() + ": " + action.outcome());
        return true;
      }
    }
    procedure(action.type()).advance(situation, action, draft);
    if (!draft.acts() && draft.current().isPresent()) {
      upkeep.act(situation, draft, action.member());
    }
    return true;
  }

  /** Leaves out a procedure that was only recorded when the operator crashed. Its operation is still pending, and begins again or expires. */
  public static Situation withoutUnstartedProcedure(Situation situation) {
    boolean unstarted = situation.currentAction()
        .filter(action -> hasDoneNothing(action) && situation.operationOf(action).isEmpty())
        .filter(action -> situation.withoutCurrentAction().operationOf(action).isPresent())
        .filter(action -> action.type() != CurrentAction.Type.RESTORE_IN_PLACE || situation.member(action.member()).isEmpty()).isPresent();
    return unstarted && situation.facts().holdsLease() ? situation.withoutCurrentAction() : situation;
  }

  private static boolean hasDoneNothing(CurrentAction action) {
    return action.stepSince().equals(action.startedAt()) && action.attempt() <= 1 && action.outcome().isEmpty();
  }

  /** A quota can refuse a PVC or a pod for hours. The retries must not take every pass from the other members. */
  private static boolean retriesRefusedStep(CurrentAction action) {
    boolean creates = action.type() == CurrentAction.Type.ADD_MEMBER || action.type() == CurrentAction.Type.RESTART_MEMBER;
    return creates && action.attempt() > 1 && !action.outcome().isEmpty() && !action.outcome().equals(CurrentAction.DONE);
  }

  public static Procedure procedure(CurrentAction.Type type) {
    return switch (type) {
      case ADD_MEMBER -> new AddMember();
      case REMOVE_MEMBER -> new RemoveMember();
      case RESTART_MEMBER -> new RestartMember();
      case TRANSFER_LEADER -> new TransferLeader();
      case DEFRAGMENT -> new Defragment();
      case RELIEVE_QUOTA -> new RelieveQuota();
      case RECOVER_QUORUM -> new RecoverQuorum();
      case RESTORE_IN_PLACE -> new RestoreInPlace();
      case ENABLE_AUTH, DISABLE_AUTH, ROTATE_CERTIFICATES, COMPACT -> new Once();
      // The cluster id is latched, so that what was to be bootstrapped is.
      case BOOTSTRAP -> (situation, action, draft) -> draft.ended();
    };
  }
}
