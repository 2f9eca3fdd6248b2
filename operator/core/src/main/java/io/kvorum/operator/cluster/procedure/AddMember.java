package io.kvorum.operator.cluster.procedure;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.VolumeGrowth;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.Optional;

/**
 * Grows the cluster by one.
 *
 * <ol>
 *   <li>Create: the member object with an ordinal that was never used, and its claim.
 *   <li>Register: add it as a learner by its peer URL. The URL in the member list means that this was done already.
 *   <li>Start: only now its pod, with the initial peers of the list that contains it.
 *   <li>CatchUp: it answers with its id as a learner of this cluster, and lags little in two successive observations.
 *   <li>Promote: asked again until the member list shows a voter. "Not in sync" is a wait.
 * </ol>
 *
 * A learner that makes no progress for too long, lost its volume, is not wanted any more or was deleted by the user is removed with its claim.
 */
public final class AddMember implements Procedure {
  static final String CREATE = "Create";
  static final String REGISTER = "Register";
  static final String START = "Start";
  static final String CATCH_UP = "CatchUp";
  static final String PROMOTE = "Promote";
  private static final int CAUGHT_UP = 2;

  /** How long a member that only improves the spread may wait for a node. */
  private static final Duration MOVE_SCHEDULING = Duration.ofMinutes(3);

  /** Begins with a member that does not exist yet. */
  public static void begin(Situation situation, Draft draft, String why) {
    String name = situation.cluster().getMetadata().getName() + "-" + draft.ordinal();
    resume(situation, draft, name, why);
  }

  /** Records the procedure and leaves its first step to the next pass, in which {@link Situation#wantedVoters} counts the new member. */
  public static void beginNextPass(Situation situation, Draft draft, String why) {
    String name = situation.cluster().getMetadata().getName() + "-" + draft.ordinal();
    Duration bound = Duration.ofSeconds(situation.spec().update().progressDeadlineSeconds());
    draft.current(Steps.begin(Type.ADD_MEMBER, name, CREATE, situation.at(), bound, "", why));
    draft.progress(Reason.SCALING_UP, "adding " + name);
  }

  /** Begins with, or goes on with, the member of this name. */
  public static void resume(Situation situation, Draft draft, String name, String why) {
    Duration bound = Duration.ofSeconds(situation.spec().update().progressDeadlineSeconds());
    CurrentAction action = Steps.begin(Type.ADD_MEMBER, name, CREATE, situation.at(), bound, "", why);
    draft.current(action);
    new AddMember().advance(situation, action, draft);
  }

  @Override
  public void advance(Situation situation, CurrentAction action, Draft draft) {
    draft.progress(Reason.SCALING_UP, "adding " + action.member());
    Optional<MemberView> found = situation.member(action.member());
    if (found.isEmpty()) {
      missing(situation, action, draft);
      return;
    }
    MemberView member = found.get();
    if (member.voter(situation.listed())) {
      finish(member, draft);
      return;
    }
    Optional<String> givenUp = reasonToGiveUp(situation, action, member);
    if (givenUp.isPresent()) {
      abandon(situation, action, member, givenUp.get(), draft);
      return;
    }
    if (member.listed().isEmpty()) {
      register(situation, action, member, draft);
    } else if (member.pod().isEmpty()) {
      start(situation, action, member, draft);
    } else {
      promote(situation, action, member, draft);
    }
  }

  /** Gives the addition up, and removes the new member with its volume. */
  public static void abandon(Situation situation, CurrentAction action, MemberView member, String why, Draft draft) {
    draft.event(EventReason.MEMBER_ADD_ABANDONED, member.name(), member.name() + ": " + why);
    draft.phase(member.name(), Phase.FAILED);
    RemoveMember.begin(situation, draft, member, action.operation(), Cause.ABANDONED, false);
  }

  private void missing(Situation situation, CurrentAction action, Draft draft) {
    if (!action.step().equals(CREATE)) {
      // Somebody tore the object's finalizer off; what is left in the member list is a stranger, and the identity rung says so.
      draft.failed();
      return;
    }
    if (situation.voterCount() >= situation.wantedVoters() || isOverdueMove(situation, action)) {
      draft.ended();
      return;
    }
    if (MemberProgress.isLate(situation, action) && !VolumeHealth.deleting(situation).isEmpty()) {
      // A quota refuses the PVC, and the member that is being replaced may be able to make room.
      draft.event(EventReason.MEMBER_ADD_ABANDONED, "", action.member() + " could not be created before the deadline");
      draft.failed();
      return;
    }
    int ordinal = Names.ordinalOf(action.member());
    draft.current(Steps.issue(action));
    draft.act(new Action.CreateMember(action.member(), ordinal, JoinMode.JOIN, situation.clusterToken()));
    draft.event(EventReason.MEMBER_CREATED, action.member(), "member " + action.member() + " was created");
  }

  private static void finish(MemberView member, Draft draft) {
    draft.phase(member.name(), Phase.VOTING);
    draft.event(EventReason.MEMBER_PROMOTED, member.name(), member.name() + " has caught up and votes now");
    draft.succeeded();
  }

  private static Optional<String> reasonToGiveUp(Situation situation, CurrentAction action, MemberView member) {
    if (member.deletedByUser()) {
      return Optional.of("its KvorumMember was deleted before it could vote");
    }
    if (situation.voterCount() >= situation.wantedVoters()) {
      return Optional.of("it is no longer needed");
    }
    if (member.otherStorageClass()) {
      return Optional.of("its volume is of a storage class that is no longer wanted");
    }
    if (VolumeGrowth.waitsForFormerSize(situation, member)) {
      return Optional.of("it has got no volume, and storage.size has been lowered");
    }
    if (isOverdueMove(situation, action) && member.pod().filter(pod -> !pod.node().isEmpty()).isEmpty()) {
      return Optional.of("it got no place on a node that would improve the spread: " + member.pod().map(PodState::waitingReason).orElse(action.outcome()));
    }
    // Each further attempt would leave another refused volume behind.
    boolean late = MemberProgress.isLate(situation, action) && !member.refusesData();
    return faultOf(situation, member).or(() -> late ? Optional.of("it did not catch up with the leader before the deadline") : Optional.empty());
  }

  private static boolean isOverdueMove(Situation situation, CurrentAction action) {
    return MoveState.destination(action).isPresent() && situation.since(action.startedAt()).compareTo(MOVE_SCHEDULING) >= 0;
  }

  /** Says why a new member can never vote. */
  public static Optional<String> faultOf(Situation situation, MemberView member) {
    if (member.volumeLost() && member.listed().isPresent()) {
      return Optional.of("its volume is gone");
    }
    if (member.volumeDeleting()) {
      return Optional.of("its volume is being deleted");
    }
    if (member.damaged()) {
      return Optional.of("its data is damaged");
    }
    if (isDown(member) && MemberProgress.stalledFor(situation, member, member.status().unhealthySince()).compareTo(situation.spec().healing().untilReplace()) >= 0) {
      return Optional.of("it has not run for " + situation.spec().healing().replaceAfter());
    }
    return Optional.empty();
  }

  /** A learner that runs may be copying a large database, and one that waits for a node or an image would not be helped by another volume. */
  private static boolean isDown(MemberView member) {
    boolean crashes = !member.refusesData() && member.pod().filter(pod -> !pod.started() && pod.lastTermination().isPresent()).isPresent();
    return !member.podReady() && !member.status().unhealthySince().isEmpty() && (member.unreachable() || crashes);
  }

  private void register(Situation situation, CurrentAction action, MemberView member, Draft draft) {
    Optional<Blocked> blocked = Guards.add(situation);
    if (blocked.isPresent()) {
      // What blocks may need healing first; the member object waits for it.
      draft.blocked(blocked.get(), "adding " + member.name());
      draft.ended();
      return;
    }
    draft.current(Steps.issue(at(action, REGISTER, situation)));
    draft.act(new Action.AddLearner(member.name(), member.spec().peerURL()));
  }

  private void start(Situation situation, CurrentAction action, MemberView member, Draft draft) {
    if (!action.step().equals(START)) {
      draft.event(EventReason.MEMBER_ADDED, member.name(), member.name() + " has joined as a learner and copies the data");
    }
    draft.phase(member.name(), Phase.REGISTERED);
    draft.current(Steps.issue(Steps.id(at(action, START, situation), member.id())));
    draft.act(new Action.StartPod(member.name(), situation.initialPeers(), member.spec().clusterToken(), StartMode.EXISTING));
  }

  private void promote(Situation situation, CurrentAction action, MemberView member, Draft draft) {
    boolean joined = member.answer().filter(answer -> answer.memberId() == member.id() && answer.learner()).isPresent();
    draft.phase(member.name(), joined ? Phase.CATCHING_UP : Phase.STARTING);
    PodState pod = member.pod().orElseThrow();
    if (!joined && situation.updatedByRestart(member) && !pod.ready() && !pod.terminating()) {
      // What keeps it from running may be what the user has corrected since.
      draft.current(Steps.issue(at(action, START, situation)));
      draft.act(new Action.DeletePod(member.name(), pod.uid(), "TemplateChanged"));
      return;
    }
    if (!joined || draft.member(member.name()).caughtUp() < CAUGHT_UP) {
      draft.current(at(action, CATCH_UP, situation));
      return;
    }
    draft.current(Steps.issue(at(action, PROMOTE, situation)));
    draft.act(new Action.Promote(member.name(), member.id()));
  }

  private static CurrentAction at(CurrentAction action, String step, Situation situation) {
    return action.step().equals(step) ? action : Steps.to(action, step, situation.at());
  }
}
