package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.Optional;
import java.util.Set;

/** Turns a cluster that has data into a standby. It succeeds when the leader reports that state. */
record FollowTask(KvorumOperation operation, KvorumOperationSpec.Follow request) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.STANDBY, Impact.NONE, Repetition.NEVER);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return StandbyFacts.reported(situation)
        .filter(status ->
            status.state() == StandbyStatus.State.SEEDING
                || status.state() == StandbyStatus.State.FOLLOWING)
        .map(_ -> "the cluster is a read-only standby");
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    StandbyStatus status = StandbyFacts.reported(situation).orElseThrow();
    if (status.state() == StandbyStatus.State.DIVERGED
        && new StandbyCall(situation, this).isDone()) {
      return Optional.of(
          StandbyCall.shown("the standby has stopped following again: " + status.problem()));
    }
    if (situation.spec().standby() == null) {
      return Optional.of("the cluster has no source; set spec.standby first");
    }
    if (status.state() == StandbyStatus.State.PROMOTED
        && !status.promotedRevision().equals(request.promotedRevision())) {
      return Optional.of(
          StandbyFacts.promoted(situation, status)
              + "; to make it a standby again, set follow.promotedRevision to that revision");
    }
    return Optional.empty();
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    Set<String> source = Set.copyOf(StandbyFacts.reported(situation).orElseThrow().source());
    if (!source.equals(Set.copyOf(situation.spec().standby().endpoints()))
        || !situation.voters().stream().allMatch(voter -> runsTheSpec(situation, voter))) {
      draft.running(operation, "Wait", "waits until all members run with spec.standby");
      return false;
    }
    StandbyCall call = new StandbyCall(situation, this);
    boolean acceptSource = call.isSet(request.acceptSource(), ClusterKeys.ACCEPT_SOURCE);
    return call.make(
        new Action.FollowSource(id(), acceptSource), "comparing the data with the source", draft);
  }

  private static boolean runsTheSpec(Situation situation, MemberView voter) {
    return !situation.outdated(voter)
        && voter
            .answer()
            .filter(answer -> answer.configHash().equals(situation.facts().configHash()))
            .isPresent();
  }
}
