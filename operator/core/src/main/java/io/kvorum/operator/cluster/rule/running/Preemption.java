package io.kvorum.operator.cluster.rule.running;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Members;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.AddMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.membership.Unfinished;
import io.kvorum.operator.cluster.rule.operation.Operations;
import io.kvorum.operator.cluster.rule.placement.LeaderMigration;
import io.kvorum.operator.cluster.rule.repair.CorruptMember;
import io.kvorum.operator.cluster.rule.repair.FullDatabase;
import io.kvorum.operator.cluster.rule.repair.Healing;
import io.kvorum.operator.cluster.rule.repair.Replacement;
import io.kvorum.operator.cluster.rule.repair.VolumeEvacuation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Ends a long procedure when a more urgent one can begin.
 *
 * <p>Restarts, additions and defragmentation can be interrupted at any step, because the lower
 * rungs take up what is left of them. They give way at once to the replacement of a faulty member.
 * When one of their steps has waited for 30 seconds, they also give way to every other repair and
 * to the user's operations.
 *
 * <p>Each urgent rung is first tried on a draft that is thrown away, as if no procedure were
 * running. A rung that a guard holds back therefore interrupts nothing.
 */
final class Preemption {
  static final Duration STALLED_AFTER = Duration.ofSeconds(30);

  private Preemption() {}

  /** Returns true if an urgent rule has decided this reconcile. */
  static boolean decide(Situation situation, CurrentAction running, Draft draft) {
    if (!isInterruptible(running)) {
      return false;
    }
    Situation idle = situation.withoutCurrentAction();
    for (Rung rung : urgentRungs(situation, running)) {
      Draft trial = new Draft(idle);
      Members.refresh(idle, trial);
      if (!rung.decide(idle, trial)) {
        continue;
      }
      Optional<CurrentAction> next = trial.current();
      if (next.isEmpty()) {
        // The rung only rejects or completes an operation, so the procedure can continue
        // afterwards.
        return rung.decide(idle, draft);
      }
      if (!isMoreUrgent(idle, next.get())) {
        continue;
      }
      if (!abandonsLearner(situation, running, next.get(), draft)) {
        interrupt(situation, running, next.get(), draft);
        rung.decide(idle, draft);
      }
      return true;
    }
    return false;
  }

  private static boolean isInterruptible(CurrentAction action) {
    return switch (action.type()) {
      case RESTART_MEMBER, ADD_MEMBER, DEFRAGMENT, RELIEVE_QUOTA -> true;
      // These end within seconds, or have stopped all members.
      case REMOVE_MEMBER,
          TRANSFER_LEADER,
          ENABLE_AUTH,
          DISABLE_AUTH,
          ROTATE_CERTIFICATES,
          COMPACT,
          BOOTSTRAP,
          RECOVER_QUORUM,
          RESTORE_IN_PLACE ->
          false;
    };
  }

  private static List<Rung> urgentRungs(Situation situation, CurrentAction running) {
    List<Rung> rungs =
        new ArrayList<>(
            List.of(new CorruptMember(), new Replacement(), Operations::replaceUnhealthy));
    if (running.type() != CurrentAction.Type.ADD_MEMBER) {
      rungs.add(Preemption::removeFaultyLearner);
    }
    if (running.type() == CurrentAction.Type.DEFRAGMENT) {
      rungs.add(new VolumeEvacuation());
    }
    boolean waits =
        running.type() == CurrentAction.Type.RESTART_MEMBER
            || running.type() == CurrentAction.Type.ADD_MEMBER;
    if (waits && situation.since(running.stepSince()).compareTo(STALLED_AFTER) >= 0) {
      rungs.add(new FullDatabase());
      rungs.add((idle, draft) -> Healing.recreatePod(idle, draft, running.member()));
      rungs.add(LeaderMigration::leaveDrainedNode);
      // Operations run one at a time, but a restore makes the running one obsolete.
      rungs.add(running.operation().isEmpty() ? new Operations() : Operations::restoreInPlace);
    }
    return rungs;
  }

  /** An interrupted addition leaves a learner, which holds back the procedure that followed it. */
  private static boolean removeFaultyLearner(Situation idle, Draft draft) {
    return idle.learners().stream()
            .anyMatch(learner -> AddMember.faultOf(idle, learner).isPresent())
        && new Unfinished().decide(idle, draft);
  }

  /** The replacement of a member that still serves can wait. */
  private static boolean isMoreUrgent(Situation situation, CurrentAction next) {
    return (next.cause() != Cause.DELETED_BY_USER && next.cause() != Cause.CORRUPT)
        || situation.member(next.member()).filter(MemberView::broken).isPresent();
  }

  /**
   * A learner that has not joined yet was given the present member list, and would refuse to join a
   * cluster with another one. So it is removed before the faulty voter is.
   */
  private static boolean abandonsLearner(
      Situation situation, CurrentAction running, CurrentAction next, Draft draft) {
    Optional<MemberView> learner =
        situation.learners().stream()
            .filter(member -> member.answer().isEmpty() && member.pod().isPresent())
            .findFirst();
    if (running.type() != CurrentAction.Type.ADD_MEMBER
        || next.type() != CurrentAction.Type.REMOVE_MEMBER
        || learner.isEmpty()) {
      return false;
    }
    AddMember.abandon(
        situation, running, learner.get(), next.member() + " must be replaced first", draft);
    return true;
  }

  private static void interrupt(
      Situation situation, CurrentAction running, CurrentAction next, Draft draft) {
    String why = describe(running) + " was interrupted by the more urgent " + describe(next);
    situation
        .operationOf(running)
        .ifPresent(operation ->
            draft.operation(
                operation,
                Phase.FAILED,
                "",
                why + "; request it again when the cluster is healthy"));
    draft.event(EventReason.INTERRUPTED, running.member(), why);
    draft.memory().lastDisruption(Api.time(situation.at()));
    draft.ended();
  }

  private static String describe(CurrentAction action) {
    return Api.word(action.type()) + (action.member().isEmpty() ? "" : " of " + action.member());
  }
}
