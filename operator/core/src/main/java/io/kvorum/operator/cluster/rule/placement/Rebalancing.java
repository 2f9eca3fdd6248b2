package io.kvorum.operator.cluster.rule.placement;

import io.fabric8.kubernetes.api.model.Affinity;
import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.ActionParameters.Destination;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.cluster.plan.Moves;
import io.kvorum.operator.cluster.plan.Moves.Move;
import io.kvorum.operator.cluster.plan.Rollout;
import io.kvorum.operator.cluster.plan.Schedules;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.cluster.procedure.AddMember;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.update.StorageClassChange;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.SpreadSpec;
import io.kvorum.operator.crd.UpdateSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * Moves one voter at a time to a node that improves the spread (see {@link Moves}).
 *
 * <ol>
 *   <li>The better node has been usable for a while, the cluster is healthy and has nothing else to
 *       do, and the API server would accept a new pod.
 *   <li>If the volume can follow, the member is restarted with a preference for the better nodes.
 *       The scheduler may put it back.
 *   <li>Otherwise one more member is added, which may run only on those nodes. {@code ScaleDown}
 *       then removes the most crowded voter. A new member that gets no node is given up.
 *   <li>A failed attempt is repeated once. The attempts count anew when the spec changes, when no
 *       voters share a domain, or when no node is better and a day has passed.
 * </ol>
 *
 * <p>While a move waits, the rules below decide.
 */
public final class Rebalancing implements Rung {
  private static final Duration DEFAULT_DELAY = Duration.ofMinutes(5);

  /** The second attempt follows the first after this many delays. */
  private static final int RETRY_DELAYS = 6;

  private static final Duration FAILURES_KEPT = Duration.ofDays(1);
  private static final int MESSAGE_BYTES = 1_000;
  private static final int NODES_SHOWN = 3;

  @Override
  public boolean decide(Situation situation, Draft draft) {
    // A pending state in the stored status means that the runtime has tried a dry run of the pod.
    boolean pending = MoveState.of(situation.status()).filter(MoveState::isPending).isPresent();
    if (!pending || !isAtRest(situation) || disabled(situation).isPresent()) {
      return false;
    }
    Optional<Move> found = dueMove(situation);
    if (found.isEmpty() || obstacle(situation, found.get()).isPresent()) {
      return false;
    }
    Move move = found.get();
    MemberView member = move.member();
    PodState pod = member.pod().orElseThrow();
    String why = "improving the spread of the members";
    draft.event(EventReason.MEMBER_MOVING, member.name(), describe(move));
    if (move.restart()) {
      RestartMember.begin(situation, draft, member, CurrentAction.Cause.SPECIFICATION, "", why);
    } else {
      AddMember.beginNextPass(situation, draft, why);
    }
    Destination destination = new Destination(move.nodes(), pod.uid());
    draft.current().map(destination::into).ifPresent(draft::current);
    return true;
  }

  /** Whether a move may begin in this reconcile, as far as the KvorumCluster alone tells. */
  public static boolean mayBegin(KvorumCluster cluster, Instant now) {
    return MoveState.of(cluster.known()).filter(MoveState::isPending).isPresent()
        && !cluster.getSpec().paused()
        && Schedules.open(cluster.getSpec().update().maintenanceWindows(), now);
  }

  /**
   * Returns the condition, or nothing if the spread cannot improve.
   *
   * @param planned the procedure that is under way after this reconcile
   */
  public static Optional<Condition> condition(
      Situation situation, Optional<CurrentAction> planned) {
    Optional<MoveState> before = MoveState.of(situation.status());
    Optional<CurrentAction> running = situation.currentAction().filter(Rebalancing::isMove);
    if (running.filter(action -> hasArrived(situation, action)).isPresent()) {
      String node = situation.member(running.get().member()).orElseThrow().pod().get().node();
      return condition(situation, MoveState.MOVED, running.get().member() + " runs on " + node);
    }
    if (running.isEmpty() && planned.filter(Rebalancing::isMove).isPresent()) {
      boolean retry = before.equals(Optional.of(MoveState.RETRY_PENDING));
      String message = dueMove(situation).map(Rebalancing::describe).orElse("");
      return condition(situation, retry ? MoveState.RETRYING : MoveState.MOVING, message);
    }
    return planned.isEmpty() && isAtRest(situation)
        ? atRest(situation, before.filter(_ -> hasSameSpec(situation)))
        : stored(situation);
  }

  private static Optional<Condition> atRest(Situation situation, Optional<MoveState> before) {
    MoveState state =
        switch (before.orElse(MoveState.MOVE_PENDING)) {
          case MOVE_DISABLED, MOVE_PENDING, MOVED -> MoveState.MOVE_PENDING;
          case MOVING, RETRY_PENDING -> MoveState.RETRY_PENDING;
          case RETRYING, MOVE_FAILED -> MoveState.MOVE_FAILED;
        };
    Moves moves = new Moves(situation);
    Optional<Move> possible = moves.best(situation.at());
    if (possible.isEmpty()) {
      // Otherwise a node that comes and goes, and has no room, would cause a restart each time.
      boolean remembered =
          state != MoveState.MOVE_PENDING
              && moves.anyShared()
              && age(situation).compareTo(FAILURES_KEPT) < 0;
      return remembered
          ? condition(situation, state, "the last move failed, and no node is better now")
          : Optional.empty();
    }
    Optional<Move> due = dueMove(situation);
    Move move = due.orElse(possible.get());
    String chance =
        "the spread would improve if " + move.member().name() + " ran on " + nodes(move);
    Optional<String> disabled = disabled(situation);
    if (disabled.isPresent()) {
      return condition(situation, MoveState.MOVE_DISABLED, chance + ", but " + disabled.get());
    }
    if (state == MoveState.MOVE_FAILED) {
      return condition(
          situation,
          state,
          chance
              + ", but two attempts did not bring a member there; check that the node and the"
              + " namespace's quotas have room for a pod and a volume, and that podTemplate allows"
              + " it; to try again, change spec.spread.rebalanceAfter");
    }
    String waits =
        due.isEmpty()
            ? "the node must first be usable for " + delayText(situation)
            : obstacle(situation, move).orElse("the move is about to begin");
    String failed = state == MoveState.RETRY_PENDING ? "; the first attempt failed" : "";
    return condition(situation, state, chance + failed + "; " + waits);
  }

  private static boolean isMove(CurrentAction action) {
    return MoveState.destination(action).isPresent();
  }

  private static boolean hasArrived(Situation situation, CurrentAction move) {
    Destination destination = MoveState.destination(move).orElseThrow();
    return situation
        .member(move.member())
        .filter(member -> member.voter(situation.listed()))
        .filter(member -> move.type() == CurrentAction.Type.ADD_MEMBER || situation.healthy(member))
        .filter(member -> member.pod().filter(pod -> !pod.uid().equals(move.podUID())).isPresent())
        .filter(member -> new Moves(situation).isAsGoodAs(member, destination.nodes()))
        .isPresent();
  }

  /** Whether the wanted voters exist, each on a known node, and no procedure changes that. */
  private static boolean isAtRest(Situation situation) {
    return situation.currentAction().isEmpty()
        && situation.quorumAvailable()
        && situation.voterCount() == situation.spec().replicas()
        && situation.members().size() == situation.voterCount()
        && new Moves(situation).allPlaced();
  }

  private static Optional<Move> dueMove(Situation situation) {
    return delay(situation)
        .flatMap(delay -> new Moves(situation).best(situation.at().minus(delay)));
  }

  /** Says why the operator moves no member of this cluster by itself. */
  private static Optional<String> disabled(Situation situation) {
    String byHand = "; to move the member yourself, use kubectl kvorum replace";
    if (delay(situation).isEmpty()) {
      return Optional.of(
          (field(situation).isPresent()
                  ? "spec.spread.rebalanceAfter"
                  : "the annotation " + ClusterKeys.REBALANCE_AFTER)
              + (delayText(situation).equals("never")
                  ? " is never" + byHand
                  : " is invalid; set it to never, or to a duration such as 10m"));
    }
    if (situation.spec().update().strategy() == UpdateSpec.Strategy.MANUAL) {
      return Optional.of("update.strategy is Manual" + byHand);
    }
    Affinity affinity = situation.spec().podTemplate().affinity();
    if (affinity != null && affinity.getPodAffinity() != null) {
      return Optional.of("podTemplate.affinity.podAffinity ties it to other pods" + byHand);
    }
    return Optional.empty();
  }

  /** Says what a move that is otherwise due waits for. */
  private static Optional<String> obstacle(Situation situation, Move move) {
    if (situation.spec().paused()) {
      return Optional.of("spec.paused is set");
    }
    Optional<MoveState> state = MoveState.of(situation.status());
    boolean retry =
        state.filter(one -> one == MoveState.MOVING || one == MoveState.RETRY_PENDING).isPresent();
    Duration age = state.equals(Optional.of(MoveState.MOVING)) ? Duration.ZERO : age(situation);
    Duration left = delay(situation).orElseThrow().multipliedBy(RETRY_DELAYS).minus(age);
    if (retry && left.isPositive()) {
      return Optional.of("the last one begins at " + Api.time(situation.at().plus(left)));
    }
    if (!Schedules.open(situation.spec().update().maintenanceWindows(), situation.at())) {
      return Optional.of("the move waits for a maintenance window");
    }
    if (SpecCheck.check(situation).isPresent()
        || !Rollout.left(situation).isEmpty()
        || StorageClassChange.describe(situation).isPresent()
        || Guards.lockout(situation).isPresent()) {
      return Optional.of("the move waits until the spec is in force");
    }
    if (!VolumeHealth.deleting(situation).isEmpty()) {
      return Optional.of("the move waits until the deleted volumes are replaced");
    }
    if (!situation.mayBegin()) {
      return Optional.of("the move waits until " + situation.status().memory().retryAfter());
    }
    if (situation.facts().fleetRollouts() >= Defaults.CLUSTERS_AT_ONCE) {
      return Optional.of("the move waits until other clusters have been updated");
    }
    Guard.Kind kind = move.restart() ? Guard.Kind.RESTART : Guard.Kind.REMOVE;
    return Guards.add(situation)
        .or(() -> Guards.all(situation, kind, move.member()))
        .map(blocked -> "the move waits for " + blocked.guard().label() + ": " + blocked.reason())
        .or(() ->
            situation
                .observation()
                .placement()
                .podRejection()
                .map(why -> "the API server would reject a new pod: " + why));
  }

  private static String describe(Move move) {
    return (move.restart() ? "restarting " : "replacing ")
        + move.member().name()
        + " to move it from "
        + move.member().pod().orElseThrow().node()
        + " to "
        + nodes(move);
  }

  private static String nodes(Move move) {
    return String.join(" or ", move.nodes().stream().limit(NODES_SHOWN).toList());
  }

  private static Optional<String> field(Situation situation) {
    return Optional.ofNullable(situation.spec().spread()).map(SpreadSpec::rebalanceAfter);
  }

  private static String delayText(Situation situation) {
    return field(situation)
        .or(() -> ClusterKeys.REBALANCE_AFTER.find(situation.cluster()))
        .orElse(DEFAULT_DELAY.toMinutes() + "m");
  }

  /** Returns how long a node must have been usable, or nothing if moves are turned off. */
  private static Optional<Duration> delay(Situation situation) {
    return ClusterKeys.REBALANCE_AFTER.decode(delayText(situation));
  }

  private static Optional<Condition> stored(Situation situation) {
    return situation.status().condition(MoveState.CONDITION);
  }

  private static Duration age(Situation situation) {
    return situation.since(stored(situation).map(Condition::lastTransitionTime).orElse(""));
  }

  private static boolean hasSameSpec(Situation situation) {
    return Objects.equals(
        stored(situation).map(Condition::observedGeneration).orElse(null),
        situation.cluster().getMetadata().getGeneration());
  }

  private static Optional<Condition> condition(
      Situation situation, MoveState state, String message) {
    Status status = state.isUnderWay() ? Status.TRUE : Status.FALSE;
    return Optional.of(
        new Condition(
            MoveState.CONDITION,
            status,
            Api.word(state),
            Text.bytes(message, MESSAGE_BYTES),
            TransitionTime.of(stored(situation), status, situation.at()),
            situation.cluster().getMetadata().getGeneration()));
  }
}
