package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.procedure.RecoverQuorum;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Continues with one member after a majority was lost, as {@link RecoverQuorum} describes. */
public record RecoverQuorumTask(
    KvorumOperation operation, KvorumOperationSpec.RecoverQuorum request) implements Task {
  /** A person may request a recovery this long before the operator has seen the loss. */
  private static final Duration DETECTION = Duration.ofSeconds(30);

  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.REPLACES_DATA, Repetition.NEVER);
  }

  /** The procedure reports its result itself, when it has seen the survivor lead. */
  @Override
  public Optional<String> result(Situation situation) {
    return Optional.empty();
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    if (situation.hibernating()) {
      return Optional.of("the cluster is hibernated, so wake it first");
    }
    if (situation.quorumAvailable()) {
      return Optional.of("the cluster still has a majority, so there is nothing to recover");
    }
    // Nobody has rejected a needless recovery that was requested while no operator ran.
    Instant lost = lostSince(situation);
    Optional<Instant> created =
        Api.time(Api.orEmpty(operation.getMetadata().getCreationTimestamp()));
    if (!started()
        && situation.clusterId() != 0
        && created.filter(lost.minus(DETECTION)::isAfter).isPresent()) {
      return Optional.of(
          "it was requested before the operator saw this outage at "
              + Api.time(lost)
              + "; if the quorum is lost for good, request it again under a new name");
    }
    return RecoverQuorum.refusal(situation, request);
  }

  private static Instant lostSince(Situation situation) {
    Instant noted = Api.time(situation.status().memory().quorumLostSince()).orElse(situation.at());
    // A paused cluster has only the condition.
    return situation
        .status()
        .condition("QuorumAvailable")
        .filter(quorum -> quorum.status() != Condition.Status.TRUE)
        .flatMap(quorum -> Api.time(quorum.lastTransitionTime()))
        .filter(noted::isAfter)
        .orElse(noted);
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    CurrentAction action =
        Steps.begin(
            Type.RECOVER_QUORUM,
            "",
            RecoverQuorum.STOP,
            situation.at(),
            deadline(),
            name(),
            "requested by " + name());
    draft.operation(operation, Phase.RUNNING, RecoverQuorum.STOP, "");
    draft.event(EventReason.QUORUM_RECOVERY, "", "quorum recovery begins: all members are stopped");
    new RecoverQuorum().advance(situation, action, draft);
    return true;
  }
}
