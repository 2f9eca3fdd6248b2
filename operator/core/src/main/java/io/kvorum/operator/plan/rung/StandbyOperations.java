package io.kvorum.operator.plan.rung;

import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.event.Text;
import io.kvorum.operator.observe.StandbyReport.Call;
import io.kvorum.operator.observe.StandbyReport.Outcome;
import io.kvorum.operator.plan.Action;
import io.kvorum.operator.plan.Draft;
import io.kvorum.operator.plan.Operation;
import io.kvorum.operator.plan.Situation;
import io.kvorum.operator.plan.StandbyFacts;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;

/**
 * Runs the operations promote and follow. They touch no member, and a failover cannot wait, so they
 * overtake procedures and older operations. They need only a quorum.
 *
 * <ol>
 *   <li>One runs at a time: a forced promotion first, and otherwise the oldest.
 *   <li>It succeeds when the leader reports the wanted state, whoever has caused that.
 *   <li>Otherwise it becomes Running, and the call starts beside the reconciles. A call whose
 *       result was lost is repeated until the deadline.
 *   <li>A refusal fails it. Trying again could promote the standby in a quiet second, while clients
 *       still use the source.
 * </ol>
 */
final class StandbyOperations implements Rung {
  private static final String WAIT = "Wait";
  private static final String CALL = "Call";
  private static final int MESSAGE_BYTES = 1_000;

  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<KvorumOperation> next =
        situation.observation().operations().stream()
            .filter(operation -> Operation.changesStandby(operation.getSpec()))
            .filter(operation -> !Operations.phase(operation).isFinal())
            .min(Comparator.comparing(operation -> !forced(operation.getSpec())));
    Optional<StandbyStatus> status = StandbyFacts.reported(situation);
    if (next.isPresent()) {
      draft.requeue(Draft.PROMPT);
    }
    if (next.isEmpty() || status.isEmpty() || situation.recovering()) {
      return false;
    }
    if (next.get().getSpec().promote() != null) {
      promote(situation, next.get(), status.get(), draft);
    } else {
      follow(situation, next.get(), status.get(), draft);
    }
    return draft.acts();
  }

  private static boolean forced(KvorumOperationSpec spec) {
    return spec.promote() != null && spec.promote().force();
  }

  private static void promote(
      Situation situation, KvorumOperation operation, StandbyStatus status, Draft draft) {
    switch (status.state()) {
      case PROMOTED -> {
        // Members of older releases do not report that a promotion was forced.
        boolean unreported =
            forced(operation.getSpec())
                && Operations.phase(operation) == Phase.RUNNING
                && !StandbyFacts.details(situation).forced();
        String loss = unreported ? "; the source's writes after that revision may be lost" : "";
        draft.operation(
            operation, Phase.SUCCEEDED, "", StandbyFacts.promoted(situation, status) + loss);
      }
      case NONE ->
          refuse(operation, "the cluster is not a standby, and already accepts writes", draft);
      case SEEDING, FOLLOWING, DIVERGED -> {
        boolean force = forced(operation.getSpec());
        String doing =
            force
                ? "promoting without asking the source"
                : "waiting for the source's last revision, comparing the data, and checking for up"
                    + " to two minutes that no client renews a lease at the source";
        if (status.state() == State.SEEDING && !StandbyFacts.details(situation).hasData()) {
          refuse(
              operation,
              "the standby is still loading a snapshot of the source, so it has no complete data",
              draft);
        } else if (status.state() == State.SEEDING && !force) {
          refuse(
              operation,
              "the standby is loading a new snapshot of the source; wait for StandbyInSync, or"
                  + " force the promotion of its older copy if the source is lost",
              draft);
        } else if (!overdue(situation, operation, draft)) {
          call(
              situation,
              operation,
              new Action.PromoteStandby(
                  request(operation),
                  force,
                  isSet(
                      operation.getSpec().promote().skipLeaseCheck(),
                      operation,
                      KvorumOperation.SKIP_LEASE_CHECK)),
              doing,
              draft);
        }
      }
    }
  }

  private static void follow(
      Situation situation, KvorumOperation operation, StandbyStatus status, Draft draft) {
    StandbySpec spec = situation.spec().standby();
    if (status.state() == State.SEEDING || status.state() == State.FOLLOWING) {
      draft.operation(operation, Phase.SUCCEEDED, "", "the cluster is a read-only standby");
    } else if (status.state() == State.DIVERGED
        && callOf(situation, operation)
            .filter(call -> call.outcome() == Outcome.DONE)
            .isPresent()) {
      refuse(
          operation, shown("the standby has stopped following again: " + status.problem()), draft);
    } else if (spec == null) {
      refuse(operation, "the cluster has no source; set spec.standby first", draft);
    } else if (status.state() == State.PROMOTED
        && !status.promotedRevision().equals(operation.getSpec().follow().promotedRevision())) {
      refuse(
          operation,
          StandbyFacts.promoted(situation, status)
              + "; to make it a standby again, set follow.promotedRevision to that revision",
          draft);
    } else if (!overdue(situation, operation, draft)) {
      boolean loaded =
          Set.copyOf(status.source()).equals(Set.copyOf(spec.endpoints()))
              && situation.voters().stream()
                  .allMatch(
                      voter ->
                          !situation.outdated(voter)
                              && voter
                                  .answer()
                                  .filter(
                                      answer ->
                                          answer
                                              .configHash()
                                              .equals(situation.facts().configHash()))
                                  .isPresent());
      if (loaded) {
        call(
            situation,
            operation,
            new Action.FollowSource(
                request(operation),
                isSet(
                    operation.getSpec().follow().acceptSource(),
                    operation,
                    KvorumOperation.ACCEPT_SOURCE)),
            "comparing the data with the source",
            draft);
      } else {
        running(operation, WAIT, "waits until all members run with spec.standby", draft);
      }
    }
  }

  private static void call(
      Situation situation, KvorumOperation operation, Action action, String doing, Draft draft) {
    Optional<Call> call = callOf(situation, operation);
    if (call.isPresent() && call.get().outcome() == Outcome.REFUSED) {
      draft.operation(operation, Phase.FAILED, CALL, shown(call.get().message()));
    } else if (call.isEmpty() || call.get().outcome() == Outcome.UNANSWERED) {
      running(
          operation,
          CALL,
          call.map(lost -> shown("trying again after: " + lost.message())).orElse(doing),
          draft);
      draft.act(action);
    }
  }

  private static Optional<Call> callOf(Situation situation, KvorumOperation operation) {
    return situation
        .observation()
        .store()
        .standby()
        .call()
        .filter(one -> one.request().equals(request(operation)));
  }

  private static boolean isSet(Boolean field, KvorumOperation operation, String annotation) {
    return field != null
        ? field
        : "true".equals(operation.getMetadata().getAnnotations().get(annotation));
  }

  private static boolean overdue(Situation situation, KvorumOperation operation, Draft draft) {
    boolean overdue =
        Operations.phase(operation) == Phase.RUNNING
            && situation
                    .since(operation.getStatus().startedAt())
                    .compareTo(Duration.ofSeconds(operation.getSpec().deadlineSeconds()))
                > 0;
    if (overdue) {
      draft.operation(
          operation,
          Phase.FAILED,
          operation.getStatus().step(),
          "not done before the deadline; status.standby of the cluster shows its state");
    }
    return overdue;
  }

  private static void running(KvorumOperation operation, String step, String message, Draft draft) {
    if (Operations.phase(operation) != Phase.RUNNING
        || !operation.getStatus().message().equals(message)) {
      draft.operation(operation, Phase.RUNNING, step, message);
    }
  }

  private static void refuse(KvorumOperation operation, String why, Draft draft) {
    draft.operation(
        operation,
        Operations.phase(operation) == Phase.PENDING ? Phase.REJECTED : Phase.FAILED,
        "",
        why);
  }

  /** An operation that is deleted and created again has the same name, and is another request. */
  private static String request(KvorumOperation operation) {
    return operation.getMetadata().getName() + "/" + operation.getMetadata().getUid();
  }

  private static String shown(String message) {
    return Text.bytes(Text.shown(message), MESSAGE_BYTES);
  }
}
