package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.Guard.Disruption;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.time.Duration;
import java.util.Optional;

/** G9: some time has passed since the last disruptive action. */
public final class Rested implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    String last = situation.status().memory().lastDisruption();
    Duration pause = Duration.ofSeconds(situation.spec().update().minReadySeconds());
    return last.isEmpty() || situation.since(last).abs().compareTo(pause) >= 0
        ? Optional.empty() : Optional.of(new Blocked(GuardId.MIN_READY_SECONDS, "the last change ended less than " + pause.toSeconds() + " s ago"));
  }
}
