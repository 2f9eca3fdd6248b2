package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.CurrentAction.Cause;
import java.util.List;

/** Determines which members a rolling update must still restart. */
public final class Rollout {
  private Rollout() {}

  /** Whether the member's pod template is outdated, or its volume needs a restart to grow. */
  public static boolean needs(Situation situation, MemberView member) {
    return situation.outdated(member) || waitsForVolume(situation, member);
  }

  /** Returns the voters to restart, except for those that are about to be removed. */
  public static List<MemberView> left(Situation situation) {
    List<MemberView> leaving = VictimChoice.surplus(situation);
    return situation.voters().stream()
        .filter(member -> needs(situation, member) && !leaving.contains(member))
        .filter(member -> !member.podHoldsVolume())
        .toList();
  }

  /** Returns the cause of the member's restart. */
  public static Cause cause(Situation situation, MemberView member) {
    return waitsForVolume(situation, member)
        ? Cause.FILE_SYSTEM_RESIZE_PENDING
        : Cause.TEMPLATE_CHANGED;
  }

  private static boolean waitsForVolume(Situation situation, MemberView member) {
    return member.claim().map(claim -> claim.fileSystemResizePending()).orElse(false)
        || VolumeGrowth.needsDetaching(situation, member);
  }
}
