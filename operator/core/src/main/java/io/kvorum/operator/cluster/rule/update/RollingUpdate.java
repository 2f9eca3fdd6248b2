package io.kvorum.operator.cluster.rule.update;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Trial;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.RevisionTrials;
import io.kvorum.operator.cluster.plan.Rollout;
import io.kvorum.operator.cluster.plan.Schedules;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;
import io.kvorum.operator.crd.UpdateSpec;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Pods of another template than the wanted one, or volumes whose file system grows only at a start, one after the other.
 *
 * <ol>
 *   <li>Members that leave anyway are spared it.
 *   <li>Nothing while the specification is refused, the user restarts members, the window is closed, or the change is the operator's own and no
 *       window says when.
 *   <li>Until a member has served with the change, only the member of its trial gets it (see {@link RevisionTrials}).
 *   <li>One that serves nobody goes first and waits for nobody.
 *   <li>One that serves waits for the guards, and for every member that was updated before to serve again.
 *   <li>The leader comes last, after a transfer; or the user says when.
 * </ol>
 */
public final class RollingUpdate implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    String failure = situation.observation().trial().map(Trial::failure).orElse("");
    if (!failure.isEmpty()) {
      draft.progress(Reason.WAITING_FOR_USER, failure);
      Optional<MemberView> stuck = situation.members().stream()
          .filter(member -> situation.updatedByRestart(member) && member.pod().orElseThrow().lacksImage() && !member.unreachable()).findFirst();
      stuck.ifPresent(member -> RestartMember.begin(situation, draft, member, Rollout.cause(situation, member)));
      return stuck.isPresent();
    }
    List<MemberView> left = Rollout.left(situation);
    if (left.isEmpty() && !situation.facts().turn().isEmpty()) {
      draft.waits(new Blocked(GuardId.FLEET, situation.facts().turn()), "changing the image repository");
    }
    if (left.isEmpty() || SpecCheck.check(situation).isPresent()) {
      return false;
    }
    boolean begun =
        situation.voters().stream().anyMatch(member -> member.pod().isPresent() && !Rollout.needs(situation, member)) && situation.voterCount() > 1;
    Optional<MemberView> tried = triedMember(situation);
    MemberView next = tried.filter(left::contains).orElseGet(() -> RestartOrder.of(situation, left).getFirst());
    boolean serves = RestartOrder.serves(situation, next);
    Optional<Blocked> lockout = Guards.lockout(situation);
    if (lockout.isPresent()) {
      draft.waits(lockout.get(), "changing tls.client.clientAuth");
      return false;
    }
    if (!begun && serves && held(situation, draft, left)) {
      return false;
    }
    if (situation.spec().update().strategy() == UpdateSpec.Strategy.MANUAL) {
      draft.progress(Reason.WAITING_FOR_USER, "update.strategy is Manual, restart these members yourself: " + names(left));
      return false;
    }
    Optional<MemberView> failed =
        situation.voters().stream().filter(member -> !Rollout.needs(situation, member) && !situation.healthy(member)).findFirst();
    if (!serves) {
      if (next.pod().map(PodState::terminating).orElse(true) || next.unreachable()) {
        draft.progress(Reason.ROLLING_UPDATE, next.name() + (next.unreachable() ? " is on an unreachable node" : " is stopping"));
        draft.requeue(Draft.PROMPT);
        return true;
      }
      if (situation.updatedByRestart(next) || !situation.outdated(next)) {
        RestartMember.begin(situation, draft, next, Rollout.cause(situation, next));
        return true;
      }
    }
    if (failed.isPresent()) {
      stalled(situation, draft, failed.get());
      return keepUp(situation, draft);
    }
    if (!serves) {
      draft.progress(Reason.ROLLING_UPDATE, "waiting for " + next.name() + " to start with the last revision that served");
      return keepUp(situation, draft);
    }
    if (situation.observation().trial().isPresent() && !VolumeHealth.deleting(situation).isEmpty()) {
      draft.progress(Reason.ROLLING_UPDATE, "no member tries the changed spec until the data has left the deleted volumes");
      return false;
    }
    if (tried.isPresent() && !tried.get().name().equals(next.name())) {
      draft.progress(Reason.ROLLING_UPDATE, "waiting until " + tried.get().name() + " has served with the new spec");
      // An outdated member that is not left to restart leaves in a scale-down, which ends its trial.
      return !situation.outdated(tried.get()) && keepUp(situation, draft);
    }
    // Otherwise the next restart could take the last endpoint out of the client Service.
    if (Upkeep.serve(situation, draft, "")) {
      draft.progress(Reason.ROLLING_UPDATE, "adding a restarted member to the client Service");
      return true;
    }
    if (!situation.mayBegin()) {
      draft.blocked(new Blocked(GuardId.BACKOFF, "the last change failed; the next attempt starts at " + situation.status().memory().retryAfter()), "restarting members");
      return true;
    }
    if (situation.leads(next) && situation.voterCount() > 1 && situation.spec().update().leader() == UpdateSpec.Leader.WAIT_FOR_USER) {
      draft.progress(Reason.WAITING_FOR_USER, "only the leader " + next.name() + " is left to restart; move leadership with kubectl kvorum transfer-leader");
      return true;
    }
    Optional<Blocked> blocked = Guards.all(situation, Guard.Kind.RESTART, next);
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "restarting " + next.name());
      if (blocked.get().guard() == GuardId.SUCCESSOR_ADMITTED) {
        return keepUp(situation, draft);
      }
      // Two voters on the way to one: neither can be spared, so the other change goes first.
      return !(blocked.get().guard() == GuardId.QUORUM_REMAINS && situation.voterCount() > situation.wantedVoters());
    }
    if (!begun) {
      draft.event(EventReason.ROLLOUT_STARTED, "", "restarting the members " + names(left));
    }
    RestartMember.begin(situation, draft, next, Rollout.cause(situation, next));
    return true;
  }

  /** Returns the only member that may get the wanted template, if there is such a limit. */
  private static Optional<MemberView> triedMember(Situation situation) {
    return situation.observation().trial()
        .filter(trial -> !trial.forced() && !trial.servedTemplate().equals(situation.facts().templateHash()))
        .flatMap(trial -> situation.member(trial.member()));
  }

  /** An update that waits must not stop the delta backups or the care of the other members. */
  private static boolean keepUp(Situation situation, Draft draft) {
    new Upkeep().act(situation, draft, "");
    draft.requeue(Draft.PROMPT);
    return true;
  }

  private static boolean held(Situation situation, Draft draft, List<MemberView> left) {
    boolean open = Schedules.open(situation.spec().update().maintenanceWindows(), situation.at());
    boolean windows = !situation.spec().update().maintenanceWindows().isEmpty();
    if (!open || (!windows && !situation.facts().templateByUser() && left.stream().allMatch(situation::outdated))) {
      draft.progress(Reason.STABLE, names(left) + " wait for a maintenance window");
      return true;
    }
    if (situation.facts().fleetRollouts() >= Defaults.CLUSTERS_AT_ONCE) {
      draft.blocked(new Blocked(GuardId.FLEET, situation.facts().fleetRollouts() + " other clusters are being updated"), "restarting members");
      return true;
    }
    return false;
  }

  private static void stalled(Situation situation, Draft draft, MemberView failed) {
    if (MemberProgress.isAdvancing(situation, failed)) {
      draft.progress(Reason.ROLLING_UPDATE, "waiting for " + failed.name() + ", which makes progress");
      return;
    }
    // Each pod gets the whole deadline, unless it visibly fails like the one that missed it.
    Duration deadline = Duration.ofSeconds(situation.spec().update().progressDeadlineSeconds());
    boolean failing = failed.pod().filter(PodState::failing).isPresent();
    boolean late = failed.pod().filter(pod -> !situation.at().isBefore(pod.createdAt().plus(deadline))).isPresent()
        || (failing && situation.status().memory().failures() > 0);
    if (!late && !failing) {
      draft.progress(Reason.ROLLING_UPDATE, "waiting for " + failed.name() + " to serve with the new spec");
      return;
    }
    String why = failed.pod().map(PodState::waitingReason).filter(reason -> !reason.isEmpty()).map(reason -> ": " + reason).orElse("");
    draft.progress(late ? Reason.DEADLINE_EXCEEDED : Reason.ROLLING_UPDATE, failed.name() + " does not serve after its restart with the new spec" + why
        + "; no other member is restarted until you correct or revert the spec");
  }

  private static String names(List<MemberView> members) {
    return String.join(", ", members.stream().map(MemberView::name).toList());
  }
}
