package io.kvorum.operator.cluster.rule.update;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.guard.Rested;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Schedules;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StorageHealth;
import io.kvorum.operator.cluster.procedure.AddMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.UpdateSpec;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Moves the members to a new storage class, one at a time.
 *
 * <ol>
 *   <li>This rung adds one member more than {@code replicas}, on a volume of the new class.
 *   <li>Once that member votes, {@code ScaleDown} removes one of the former class, the leader last.
 * </ol>
 *
 * <p>So the cluster never has fewer voters than wanted, and a single member is replaced without
 * downtime. Only the PVCs say how far the change has come, so it goes on after a crash, and can be
 * reverted at any time. While it waits, the rungs below decide.
 */
public final class StorageClassChange implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    List<MemberView> left =
        situation.voters().stream().filter(MemberView::otherStorageClass).toList();
    if (left.isEmpty()
        || situation.voterCount() != situation.spec().replicas()
        || SpecCheck.check(situation).isPresent()) {
      return false;
    }
    String what =
        "moving "
            + names(left)
            + " to the storage class "
            + situation.spec().storage().storageClassName();
    Optional<String> userAction = requiredUserAction(situation, left);
    if (userAction.isPresent()) {
      draft.progress(Reason.WAITING_FOR_USER, userAction.get());
      return false;
    }
    if (!Schedules.open(situation.spec().update().maintenanceWindows(), situation.at())) {
      if (draft.progress() == Reason.STABLE) {
        draft.progress(Reason.STABLE, what + " waits for a maintenance window");
      }
      return false;
    }
    Optional<Blocked> blocked = blocked(situation);
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), what);
      return false;
    }
    AddMember.beginNextPass(situation, draft, what);
    return true;
  }

  /** Describes a change that is under way, or returns empty if there is none. */
  public static Optional<String> describe(Situation situation) {
    List<MemberView> left =
        situation.members().stream().filter(MemberView::otherStorageClass).toList();
    return left.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "not yet on the storage class "
                + situation.spec().storage().storageClassName()
                + ": "
                + names(left));
  }

  private static Optional<String> requiredUserAction(Situation situation, List<MemberView> left) {
    UpdateSpec update = situation.spec().update();
    if (situation.facts().storageClassMissing()) {
      return Optional.of(StorageHealth.missingClass(situation));
    }
    if (update.strategy() == UpdateSpec.Strategy.MANUAL) {
      return Optional.of(
          "update.strategy is Manual; to change their storage class, delete these KvorumMembers one"
              + " at a time: "
              + names(left));
    }
    boolean onlyLeader =
        left.size() == 1 && situation.leads(left.getFirst()) && situation.voterCount() > 1;
    return onlyLeader && update.leader() == UpdateSpec.Leader.WAIT_FOR_USER
        ? Optional.of(
            "only the leader "
                + names(left)
                + " is left to change its storage class; move leadership with kubectl kvorum"
                + " transfer-leader")
        : Optional.empty();
  }

  private static Optional<Blocked> blocked(Situation situation) {
    if (!situation.mayBegin()) {
      return Optional.of(
          new Blocked(
              GuardId.BACKOFF,
              "the last change failed; the next attempt starts at "
                  + situation.status().memory().retryAfter()));
    }
    return Guards.add(situation)
        .or(() ->
            new Rested().check(situation, new Guard.Disruption(Guard.Kind.ADD, Optional.empty())));
  }

  private static String names(List<MemberView> members) {
    return members.stream().map(MemberView::name).collect(Collectors.joining(", "));
  }
}
