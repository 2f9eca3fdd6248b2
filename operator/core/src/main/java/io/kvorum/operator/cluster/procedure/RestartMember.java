package io.kvorum.operator.cluster.procedure;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.Rollout;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.VolumeGrowth;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.Optional;

/**
 * Restarts a member on its claim, with the template that is wanted now.
 *
 * <ol>
 *   <li>Transfer: when it leads and others vote, leadership moves first; without confirmation nothing is restarted.
 *   <li>Stop: the guards hold once more, unless it serves nobody; its pod is deleted by uid.
 *   <li>Start: once that pod is gone, a new one on the same claim with the same identity. A volume that grows only while detached comes first ({@link VolumeGrowth}).
 *   <li>Await: ready, the right id, the right version, little lag. A pod of yet another template is stopped again: the user has corrected something.
 * </ol>
 *
 * A restart of an unhealthy member ends as soon as its pod is being deleted. Healing starts the new pod, and keeps its own times for what follows.
 */
public final class RestartMember implements Procedure {
  static final String STOP = "Stop";
  static final String START = "Start";
  public static final String AWAIT = "Await";

  /** Begins; the caller has asked the guards. */
  public static void begin(Situation situation, Draft draft, MemberView member, Cause cause) {
    begin(situation, draft, member, cause, "", Api.word(cause));
  }

  /** As above, for an operation. @param reason for people */
  public static void begin(Situation situation, Draft draft, MemberView member, Cause cause, String operation, String reason) {
    Duration bound = Duration.ofSeconds(situation.spec().update().progressDeadlineSeconds());
    String uid = member.pod().map(PodState::uid).orElse("");
    CurrentAction action = CurrentActionBuilder.builder(Steps.begin(Type.RESTART_MEMBER, member.name(), STOP, situation.at(), bound, operation, reason))
        .podUID(uid).cause(cause).build();
    draft.current(action);
    draft.event(EventReason.RESTARTING, member.name(), "restarting " + member.name() + ": " + reason);
    if (situation.voterCount() == 1 && member.voter(situation.listed())) {
      draft.event(EventReason.DOWNTIME, member.name(), member.name() + " is the only voter: the cluster serves no requests until it has restarted");
    }
    new RestartMember().advance(situation, action, draft);
  }

  /** Whether this action is a restart whose old pod is gone, and that has not seen the new one yet. */
  public static boolean hasStopped(Situation situation, CurrentAction action) {
    return action.type() == Type.RESTART_MEMBER && !action.step().equals(AWAIT)
        && situation.member(action.member()).filter(member -> !member.volumeLost() && member.pod().filter(pod -> pod.uid().equals(action.podUID())).isEmpty()).isPresent();
  }

  @Override
  public void advance(Situation situation, CurrentAction written, Draft draft) {
    CurrentAction action = LeaderTransfer.confirm(situation, written, draft);
    boolean healing = action.cause() == Cause.UNHEALTHY;
    draft.progress(healing ? Reason.RECREATING : Reason.ROLLING_UPDATE, "restarting " + action.member() + ": " + action.reason());
    Optional<MemberView> found = situation.member(action.member());
    if (found.isEmpty() || (found.get().listed().isEmpty() && situation.listed())) {
      draft.ended();
      return;
    }
    MemberView member = found.get();
    Optional<PodState> pod = member.pod();
    boolean samePod = pod.isPresent() && pod.get().uid().equals(action.podUID());
    if (healing && (!samePod || pod.get().terminating())) {
      draft.ended();
    } else if (samePod) {
      stop(situation, action, member, pod.get(), draft);
    } else if (member.volumeLost()) {
      draft.failed();
    } else if (VolumeGrowth.staysDetached(situation, member)) {
      draft.progress(Reason.RESIZING_VOLUMES, VolumeGrowth.describeWait(member));
      draft.current(action);
    } else if (pod.isEmpty() && action.step().equals(START) && MemberProgress.isLate(situation, action)) {
      draft.event(EventReason.DEADLINE_EXCEEDED, member.name(), "the new pod of " + member.name() + " could not be created in time; see the Ready condition");
      draft.failed();
    } else if (pod.isEmpty()) {
      draft.phase(member.name(), Phase.RECREATING);
      draft.current(Steps.issue(at(action, START, situation)));
      draft.act(new Action.StartPod(member.name(), situation.initialPeers(), member.spec().clusterToken(), StartMode.EXISTING));
    } else {
      await(situation, action, member, draft);
    }
  }

  private void stop(Situation situation, CurrentAction action, MemberView member, PodState pod, Draft draft) {
    if (pod.terminating()) {
      draft.current(at(action, STOP, situation));
      return;
    }
    boolean learner = member.listed().isPresent() && member.listed().get().learner();
    if (RestartOrder.serves(situation, member) && !learner) {
      if (action.cause().rolling() && SpecCheck.check(situation).isPresent()) {
        // The spec has changed again since this restart began.
        draft.ended();
        return;
      }
      if (situation.leads(member) && situation.voterCount() > 1) {
        if (LeaderTransfer.advance(situation, action, member.name(), "", draft) == LeaderTransfer.Result.FAILED) {
          draft.failed();
        }
        return;
      }
      Optional<Blocked> blocked = Guards.state(situation, Guard.Kind.RESTART, member);
      if (blocked.isPresent()) {
        // Nothing was done yet, and what blocks may need healing first.
        draft.blocked(blocked.get(), "restarting " + member.name());
        draft.ended();
        return;
      }
    }
    if (action.cause() != Cause.UNHEALTHY) {
      draft.phase(member.name(), Phase.RECREATING);
    }
    if (pod.lacksImage() && situation.updatedByRestart(member)) {
      // The wait for another image must not count towards the member's replacement.
      draft.member(member.name(), KvorumMemberStatusBuilder.builder(draft.member(member.name())).unhealthySince("").build());
    }
    draft.current(Steps.issue(at(action, STOP, situation)));
    draft.act(new Action.DeletePod(member.name(), pod.uid(), action.reason()));
  }

  private void await(Situation situation, CurrentAction action, MemberView member, Draft draft) {
    // A member that is ready but rejects the operator, or answers but cannot join, would otherwise keep a reverted template until the deadline.
    if (situation.updatedByRestart(member) && !situation.healthy(member)) {
      CurrentAction again = Steps.pod(at(action, STOP, situation), member.pod().orElseThrow().uid());
      stop(situation, again, member, member.pod().orElseThrow(), draft);
      return;
    }
    boolean identity = member.answer().filter(answer -> answer.memberId() == member.id()).isPresent();
    if (situation.healthy(member) && identity && situation.caughtUp(member)) {
      if (member.voter(situation.listed())) {
        draft.phase(member.name(), Phase.VOTING);
      }
      draft.event(EventReason.RESTARTED, member.name(), member.name() + " has restarted and serves again");
      if (action.cause().rolling() && Rollout.left(situation).isEmpty()) {
        draft.event(EventReason.ROLLOUT_COMPLETED, "", member.name() + " was the last member to restart; the rolling update is complete");
      }
      draft.succeeded();
      return;
    }
    if (MemberProgress.isLate(situation, action)) {
      draft.event(EventReason.DEADLINE_EXCEEDED, member.name(),
          member.name() + " did not serve again in time after its restart" + member.pod().map(pod -> pod.waitingReason().isEmpty() ? "" : ": " + pod.waitingReason()).orElse(""));
      draft.failed();
      return;
    }
    draft.current(at(action, AWAIT, situation));
  }

  private static CurrentAction at(CurrentAction action, String step, Situation situation) {
    return action.step().equals(step) ? action : Steps.to(action, step, situation.at());
  }
}
