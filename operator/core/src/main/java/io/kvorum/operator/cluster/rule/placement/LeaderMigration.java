package io.kvorum.operator.cluster.rule.placement;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.LeaderChoice;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.TransferLeader;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.Api;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The leader is where it should not stay. A place that is about to go away (a cordoned or evicting node, a terminating pod) is left at
 * once; for a
 * preferred zone the leader moves when it was elsewhere for a minute, so that it does not wander.
 */
public final class LeaderMigration implements Rung {
  /** How long the leader may be outside its preferred zone. */
  public static final Duration HOLD = Duration.ofMinutes(1);

  @Override
  public boolean decide(Situation situation, Draft draft) {
    Optional<MemberView> leading = situation.leading();
    if (leading.isEmpty() || situation.voterCount() < 2) {
      draft.memory().leaderMoveSince("");
      return false;
    }
    boolean urgent = LeaderChoice.leaving(leading.get());
    Optional<MemberView> target = LeaderChoice.choose(situation, List.of(leading.get().name()));
    if (target.isEmpty() || !(urgent || preferred(situation, leading.get(), target.get()))) {
      draft.memory().leaderMoveSince("");
      return false;
    }
    if (draft.memory().leaderMoveSince().isEmpty()) {
      draft.memory().leaderMoveSince(Api.time(situation.at()));
    }
    boolean held = situation.since(situation.status().memory().leaderMoveSince()).compareTo(HOLD) >= 0;
    if (!situation.mayBegin() || !(urgent || held)) {
      draft.requeue(Draft.PROMPT);
      return false;
    }
    Optional<Blocked> blocked = urgent ? Guards.urgentTransfer(situation) : Guards.all(situation, Guard.Kind.TRANSFER, leading.get());
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "moving leadership away from " + leading.get().name());
      return false;
    }
    TransferLeader.begin(situation, draft, leading.get(), urgent ? "" : target.get().name(), "", "its node is being drained, or another zone is preferred");
    return true;
  }

  /** Decides only if the leader's node or pod is about to go away. */
  public static boolean leaveDrainedNode(Situation situation, Draft draft) {
    return situation.leading().filter(LeaderChoice::leaving).isPresent() && new LeaderMigration().decide(situation, draft);
  }

  private static boolean preferred(Situation situation, MemberView leading, MemberView target) {
    List<String> zones = situation.spec().preferredZones();
    return LeaderChoice.slowness(target).isEmpty() && LeaderChoice.rank(zones, target.zone()) < LeaderChoice.rank(zones, leading.zone());
  }
}
