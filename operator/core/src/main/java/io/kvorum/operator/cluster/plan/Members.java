package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Brings the members' statuses up to what was observed. Phases are the procedures' business; everything else is decided here. */
public final class Members {
  /** Successive observations in which a learner must lag little before it is promoted. */
  static final int CAUGHT_UP = 2;

  private Members() {}

  /** Of all members, into the draft. */
  public static void refresh(Situation situation, Draft draft) {
    for (MemberView member : situation.members()) {
      KvorumMemberStatus status = refreshed(situation, member);
      if (member.status().phase() == Phase.VOTING && situation.cluster().getMetadata().getDeletionTimestamp() == null) {
        tell(situation, draft, member, status);
      }
      draft.member(member.name(), status);
    }
  }

  private static void tell(Situation situation, Draft draft, MemberView member, KvorumMemberStatus now) {
    boolean before = member.status().unhealthySince().isEmpty();
    if (before && !now.unhealthySince().isEmpty()) {
      draft.event(EventReason.MEMBER_UNHEALTHY, member.name(), MemberDiagnosis.of(situation, member));
    } else if (member.status().unhealthySince().compareTo(member.status().lastTransition()) > 0 && now.unhealthySince().isEmpty()) {
      draft.event(EventReason.MEMBER_RECOVERED, member.name(), member.name() + " serves again");
    }
  }

  static KvorumMemberStatus phase(KvorumMemberStatus status, Phase phase, Instant at) {
    return KvorumMemberStatusBuilder.builder(status).phase(phase).lastTransition(Api.time(at)).build();
  }

  private static KvorumMemberStatus refreshed(Situation situation, MemberView member) {
    KvorumMemberStatus old = member.status();
    boolean healthy = situation.healthy(member);
    String since = old.unhealthySince();
    // Those that a recovery has stopped are not ill: when it is given up they get their time to come back.
    if (healthy || situation.recovering() || VolumeGrowth.staysDetached(situation, member)) {
      since = "";
    } else if (since.isEmpty() && member.broken() && !situation.hibernating() && !situation.status().memory().hibernated()) {
      since = Api.time(situation.at());
    }
    int caughtUp = member.listed().isPresent() && member.listed().get().learner() && healthy && situation.caughtUp(member)
        ? Math.min(CAUGHT_UP, old.caughtUp() + 1) : 0;
    return KvorumMemberStatusBuilder.builder(old)
        .memberID(member.listed().map(entry -> Api.id(entry.id())).orElse(old.memberID()))
        .role(role(situation, member))
        .podName(member.pod().map(PodState::member).orElse(""))
        .podUID(member.pod().map(PodState::uid).orElse(""))
        .nodeName(member.pod().map(PodState::node).orElse(situation.hibernating() ? "" : old.nodeName()))
        .zone(member.zone())
        .templateHash(member.pod().map(PodState::templateHash).orElse(""))
        .version(member.answer().map(MemberAnswer::kvorumVersion).orElse(member.pod().map(PodState::version).orElse(old.version())))
        .attempts(healthy ? 0 : old.attempts())
        .lastTransition(old.lastTransition().isEmpty() ? Api.time(situation.at()) : old.lastTransition())
        .lagEntries(situation.lag(member).map(Members::coarse).orElse(null))
        .unhealthySince(since)
        .failsAlone(!since.isEmpty() && (old.failsAlone() || sharesTemplateWithHealthyVoter(situation, member)))
        .caughtUp(caughtUp)
        .restartReasons(restartReasons(situation, member))
        .build();
  }

  /** A pod that is being stopped says nothing: its successor may have another template. */
  private static boolean sharesTemplateWithHealthyVoter(Situation situation, MemberView member) {
    return member.pod().filter(pod -> !pod.terminating())
        .filter(pod -> situation.healthyVoters().stream().anyMatch(other -> other.pod().orElseThrow().templateHash().equals(pod.templateHash())))
        .isPresent();
  }

  private static Role role(Situation situation, MemberView member) {
    if (!situation.listed()) {
      return member.status().role();
    }
    if (member.listed().isEmpty()) {
      // A restored member lists only itself. If the restore is undone, only members with a role start again.
      boolean restoring = situation.currentAction().filter(action -> action.type() == CurrentAction.Type.RESTORE_IN_PLACE).isPresent();
      return restoring ? member.status().role() : null;
    }
    if (member.listed().get().learner()) {
      return Role.LEARNER;
    }
    return situation.leads(member) ? Role.LEADER : Role.VOTER;
  }

  private static List<String> restartReasons(Situation situation, MemberView member) {
    List<String> reasons = new ArrayList<>();
    if (situation.outdated(member)) {
      reasons.add(member.pod().get().version().equals(situation.spec().version()) ? "TemplateChanged" : "VersionChanged");
    }
    if (member.claim().isPresent() && member.claim().get().fileSystemResizePending()) {
      reasons.add("FileSystemResizePending");
    }
    return reasons;
  }

  /** A lag as statuses show it: one significant digit, so that a busy cluster is not written every second. */
  private static long coarse(long entries) {
    if (entries < 100) {
      return 0;
    }
    long unit = 1;
    while (entries / unit >= 10) {
      unit *= 10;
    }
    return entries / unit * unit;
  }
}
