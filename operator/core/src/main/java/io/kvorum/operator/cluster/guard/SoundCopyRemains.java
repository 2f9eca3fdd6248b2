package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import java.util.List;
import java.util.Optional;

/**
 * G10 for removals. While volumes are being deleted, a voter that serves is removed only if its
 * volume is one of them, and a healthy voter has the data on a volume that stays.
 *
 * <p>A faulty voter is exempt, because no member can join until it has left. So is a member that
 * the user has deleted after an addition failed, which is the way to make room for a new one.
 */
final class SoundCopyRemains implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    List<MemberView> deleting = VolumeHealth.deleting(situation);
    if (disruption.kind() != Kind.REMOVE || deleting.isEmpty() || disruption.isRepair()) {
      return Optional.empty();
    }
    MemberView target = disruption.target().orElseThrow();
    if (!target.volumeDeleting()) {
      return blocked(VolumeHealth.describe(deleting.getFirst()) + ", so that member goes first");
    }
    boolean makesRoom = target.deletedByUser() && situation.status().memory().failures() > 0;
    return makesRoom || VolumeHealth.sound(situation).stream().anyMatch(situation::healthy)
        ? Optional.empty()
        : blocked("no healthy voter has the data on a volume that is not being deleted");
  }

  private static Optional<Blocked> blocked(String reason) {
    return Optional.of(new Blocked(GuardId.COPIES_REMAIN, reason));
  }
}
