package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.plan.ActionParameters.Destination;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumClusterStatus;
import java.util.Arrays;
import java.util.Optional;

/**
 * The reason of the condition {@value #CONDITION}, which is also the only record of the attempts to
 * move a member. An attempt counts as failed unless it is seen to succeed.
 */
public enum MoveState {
  /** The spread can improve, but the operator does not move members by itself. */
  MOVE_DISABLED,
  MOVE_PENDING,
  MOVING,
  RETRY_PENDING,
  RETRYING,
  /** The member, or its replacement, runs on one of the better nodes. */
  MOVED,
  /** Both attempts have failed. */
  MOVE_FAILED;

  public static final String CONDITION = "Rebalancing";

  /** Returns the state that a status records. */
  public static Optional<MoveState> of(KvorumClusterStatus status) {
    String reason = status.condition(CONDITION).map(Condition::reason).orElse("");
    return Arrays.stream(values()).filter(state -> Api.word(state).equals(reason)).findFirst();
  }

  /** Returns where the action moves its member, or nothing if it is not a move. */
  public static Optional<Destination> destination(CurrentAction action) {
    boolean startsPod =
        action.type() == CurrentAction.Type.ADD_MEMBER
            || action.type() == CurrentAction.Type.RESTART_MEMBER;
    return startsPod && !action.done().isEmpty()
        ? Optional.of(new Destination(action.done(), action.podUID()))
        : Optional.empty();
  }

  public boolean isPending() {
    return this == MOVE_PENDING || this == RETRY_PENDING;
  }

  public boolean isUnderWay() {
    return this == MOVING || this == RETRYING || this == MOVED;
  }
}
