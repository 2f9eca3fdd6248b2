package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.plan.ActionParameters.Handover;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.CurrentActionBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** New versions of a {@link CurrentAction}. */
public final class Steps {
  private Steps() {}

  /** A procedure that begins now. */
  public static CurrentAction begin(Type type, String member, String step, Instant at, Duration bound, String operation, String reason) {
    return at(CurrentActionBuilder.builder(), step, at)
        .type(type).member(member).startedAt(Api.time(at)).deadline(Api.time(at.plus(bound))).operation(operation).reason(reason)
        .cause(operation.isEmpty() ? Cause.SPECIFICATION : Cause.OPERATION).build();
  }

  /** At the beginning of a step. */
  private static CurrentActionBuilder at(CurrentActionBuilder action, String step, Instant at) {
    return action.step(step).attempt(0).stepSince(Api.time(at)).outcome("");
  }

  /** The next step begins now. */
  public static CurrentAction to(CurrentAction from, String step, Instant at) {
    return at(CurrentActionBuilder.builder(from), step, at).build();
  }

  /** The step's action is issued once more; nothing is known of its outcome. */
  public static CurrentAction issue(CurrentAction from) {
    return CurrentActionBuilder.builder(from).attempt(from.attempt() + 1).outcome("").build();
  }

  /** Leadership is asked to go to this member, in this term. */
  public static CurrentAction transfer(CurrentAction from, String target, long term, Instant at) {
    List<String> tried = new ArrayList<>(from.tried());
    tried.add(target);
    return new Handover(target, term).into(CurrentActionBuilder.builder(from).stepSince(Api.time(at)).tried(tried).outcome("").build());
  }

  /** Leadership has moved. */
  public static CurrentAction confirmed(CurrentAction from) {
    return Handover.NONE.into(from);
  }

  /** This pod is to go. */
  public static CurrentAction pod(CurrentAction from, String uid) {
    return CurrentActionBuilder.builder(from).podUID(uid).build();
  }

  /** This is the member's id in the cluster. */
  public static CurrentAction id(CurrentAction from, long id) {
    return CurrentActionBuilder.builder(from).memberID(Api.id(id)).build();
  }

  /** The procedure goes on with another member, and has finished with those so far. */
  public static CurrentAction next(CurrentAction from, String member, List<String> done, String step, Instant at) {
    return CurrentActionBuilder.builder(Handover.NONE.into(about(from, member, step, at))).tried(List.of()).done(done).build();
  }

  /** The procedure goes on about this member; what it has remembered stays. */
  public static CurrentAction about(CurrentAction from, String member, String step, Instant at) {
    return at(CurrentActionBuilder.builder(from), step, at).member(member).memberID("").podUID("").build();
  }

  /** What the last action came to. */
  public static CurrentAction outcome(CurrentAction from, String outcome) {
    return CurrentActionBuilder.builder(from).outcome(outcome).build();
  }
}
