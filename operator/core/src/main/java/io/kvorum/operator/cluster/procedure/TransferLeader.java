package io.kvorum.operator.cluster.procedure;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.CurrentActionBuilder;
import java.time.Duration;

/** Moves leadership away from a member, for its own sake. The member is where it was. */
public final class TransferLeader implements Procedure {
  /** The only step. */
  private static final String MOVE = "Move";

  private static final Duration BOUND = Duration.ofMinutes(5);

  /**
   * Begins; the caller has asked the guards.
   *
   * @param successor member that alone may lead next, empty for any
   * @param why for people, when there is no successor to name
   */
  public static void begin(Situation situation, Draft draft, MemberView leading, String successor, String operation, String why) {
    String reason = successor.isEmpty() ? why : "to " + successor;
    CurrentAction action =
        CurrentActionBuilder.builder(Steps.begin(Type.TRANSFER_LEADER, leading.name(), MOVE, situation.at(), BOUND, operation, reason)).successor(successor).build();
    draft.current(action);
    new TransferLeader().advance(situation, action, draft);
  }

  @Override
  public void advance(Situation situation, CurrentAction action, Draft draft) {
    draft.progress(Reason.TRANSFERRING_LEADER, "moving leadership away from " + action.member() + ": " + action.reason());
    switch (LeaderTransfer.advance(situation, action, action.member(), action.successor(), draft)) {
      case DONE -> {
        draft.memory().leaderMoveSince("");
        draft.succeeded();
      }
      case FAILED -> draft.failed();
      case PENDING -> { }
    }
  }
}
