package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.Optional;

/**
 * Lets a standby accept writes. It succeeds when the leader reports that, whoever has caused it.
 */
public record PromoteTask(KvorumOperation operation, KvorumOperationSpec.Promote request)
    implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.STANDBY, Impact.NONE, Repetition.NEVER);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return StandbyFacts.reported(situation)
        .filter(status -> status.state() == StandbyStatus.State.PROMOTED)
        .map(status -> StandbyFacts.promoted(situation, status));
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    StandbyStatus.State state = StandbyFacts.reported(situation).orElseThrow().state();
    if (state == StandbyStatus.State.NONE) {
      return Optional.of("the cluster is not a standby, and already accepts writes");
    }
    if (state == StandbyStatus.State.SEEDING && !StandbyFacts.details(situation).hasData()) {
      return Optional.of(
          "the standby is still loading a snapshot of the source, so it has no complete data");
    }
    if (state == StandbyStatus.State.SEEDING && !request.force()) {
      return Optional.of(
          "the standby is loading a new snapshot of the source; wait for StandbyInSync, or force"
              + " the promotion of its older copy if the source is lost");
    }
    return Optional.empty();
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    StandbyCall call = new StandbyCall(situation, this);
    boolean skipLeaseCheck = call.isSet(request.skipLeaseCheck(), ClusterKeys.SKIP_LEASE_CHECK);
    String doing =
        request.force()
            ? "promoting without asking the source"
            : "waiting for the source's last revision, comparing the data, and checking for up to"
                + " two minutes that no client renews a lease at the source";
    return call.make(
        new Action.PromoteStandby(id(), request.force(), skipLeaseCheck), doing, draft);
  }
}
