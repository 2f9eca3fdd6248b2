package io.kvorum.operator.plan;

import io.kvorum.operator.api.CurrentAction.Cause;
import java.util.List;

/** Which members a rolling update has before it. */
public final class Rollout {
  /** So many clusters are rolled at the same time. */
  public static final int CLUSTERS_AT_ONCE = 5;

  private Rollout() {}

  /** It is of another template, or its file system grows only at a start. */
  public static boolean needs(Situation situation, MemberView member) {
    return situation.outdated(member) || waitsForFileSystem(member);
  }

  /** Voters that are to be restarted. Those that leave anyway are spared it. */
  public static List<MemberView> left(Situation situation) {
    List<MemberView> leaving = VictimChoice.surplus(situation);
    return situation.voters().stream()
        .filter(member -> needs(situation, member) && !leaving.contains(member))
        .toList();
  }

  /** Why this one is restarted. */
  public static Cause cause(MemberView member) {
    return waitsForFileSystem(member) ? Cause.FILE_SYSTEM_RESIZE_PENDING : Cause.TEMPLATE_CHANGED;
  }

  private static boolean waitsForFileSystem(MemberView member) {
    return member.claim().map(claim -> claim.fileSystemResizePending()).orElse(false);
  }
}
