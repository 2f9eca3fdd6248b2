package io.kvorum.operator.cluster.rule.membership;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.AddMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumClusterStatus;
import java.time.Instant;
import java.util.Optional;

/**
 * Fewer voters than wanted, so one joins. Blocked, it lets the rungs below decide: a broken member may be broken because of what the
 * rolling update
 * would correct.
 */
public final class ScaleUp implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.voterCount() >= situation.wantedVoters()) {
      return false;
    }
    Optional<Instant> next = nextAttempt(situation).filter(situation.at()::isBefore);
    if (next.isPresent()) {
      draft.blocked(new Blocked(GuardId.BACKOFF, "the last change failed; the next attempt starts at " + Api.time(next.get())), "adding a member");
      return false;
    }
    Optional<Blocked> blocked = Guards.add(situation);
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "adding a member");
      return false;
    }
    AddMember.begin(situation, draft, situation.voterCount() + " of " + situation.wantedVoters() + " voters");
    return true;
  }

  /** The backoff grows to an hour, which a cluster that lacks a member must not wait for. */
  private static Optional<Instant> nextAttempt(Situation situation) {
    KvorumClusterStatus.Memory memory = situation.status().memory();
    Instant latest = Api.time(memory.lastDisruption()).map(failed -> failed.plus(situation.spec().healing().untilRecreate())).orElse(Instant.MAX);
    return Api.time(memory.retryAfter()).map(backoff -> backoff.isBefore(latest) ? backoff : latest);
  }
}
