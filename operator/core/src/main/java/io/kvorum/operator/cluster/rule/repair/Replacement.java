package io.kvorum.operator.cluster.rule.repair;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.ExistingData;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberRepairs;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.RemoveMember;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.membership.MissingMembers;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.HealingSpec;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Removes a voter that must be replaced, if the others have a quorum without it. {@code ScaleUp}
 * then adds the new member.
 *
 * <p>A voter is replaced at once if its volume is gone, it has exited because of damaged data or
 * the user deleted its KvorumMember, and otherwise when it has been unhealthy without progress for
 * {@code healing.replaceAfter}. That includes a voter on a node that does not respond. Its process
 * may still run, but the other members reject a member that has been removed.
 *
 * <p>A voter that repairs its own files is replaced only when a repair fails, or when repairs
 * repeat (see {@link MemberRepairs}).
 *
 * <p>A new volume does not help a pod that fails because of its template, so such a member stays.
 * So does one that refuses its data directory, because a person can undo that mistake.
 */
public final class Replacement implements Rung {
  private static final Set<String> TEMPLATE_FAULTS =
      Set.of(
          "ErrImagePull",
          "ImagePullBackOff",
          "InvalidImageName",
          "ErrImageNeverPull",
          "CreateContainerConfigError",
          "CreateContainerError");

  /** A faulty voter keeps new members from joining, and a new pod cannot heal this one. */
  private static final Duration DELETED_VOLUME_WAIT = Duration.ofMinutes(1);

  private record Need(Cause cause, String why) {}

  @Override
  public boolean decide(Situation situation, Draft draft) {
    for (MemberView voter : situation.voters()) {
      if (voter.claim().isEmpty()
          && !voter.deletedByUser()
          && ExistingData.mayStillArrive(situation)) {
        MissingMembers.awaitVolume(situation, voter.name(), draft);
        continue;
      }
      Optional<Need> need = need(situation, voter, draft.member(voter.name()));
      if (need.isPresent() && begin(situation, voter, need.get(), draft)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the pod cannot start because of its image or its options. */
  static boolean hasTemplateFault(MemberView member) {
    return member.pod().filter(pod -> TEMPLATE_FAULTS.contains(pod.waitingWord())).isPresent();
  }

  private static Optional<Need> need(
      Situation situation, MemberView voter, KvorumMemberStatus status) {
    if (voter.deletedByUser()) {
      return Optional.of(new Need(Cause.DELETED_BY_USER, "its KvorumMember was deleted"));
    }
    if (voter.volumeLost()) {
      return Optional.of(new Need(Cause.VOLUME_LOST, "its volume is gone"));
    }
    if (voter.volumeDeleting()
        && voter.broken()
        && MemberProgress.stalledFor(situation, voter, status.unhealthySince())
                .compareTo(DELETED_VOLUME_WAIT)
            >= 0) {
      return Optional.of(
          new Need(Cause.VOLUME_LOST, "it does not serve, and its volume is being deleted"));
    }
    if (voter.refusesData() && !voter.unreachable()) {
      return Optional.empty();
    }
    if (voter.damaged()) {
      return Optional.of(new Need(Cause.CORRUPT, "its data is damaged"));
    }
    HealingSpec healing = situation.spec().healing();
    if (MemberRepairs.repeatTooOften(voter) && situation.voterCount() > 1) {
      return Optional.of(
          new Need(
              Cause.CORRUPT,
              "its data is damaged again and again, so its disk is probably failing"));
    }
    if (MemberRepairs.unrepaired(situation, voter).isPresent()) {
      return MemberRepairs.hasFailed(situation, voter) && !hasTemplateFault(voter)
          ? Optional.of(
              new Need(
                  Cause.CORRUPT, "it could not repair its data within " + healing.replaceAfter()))
          : Optional.empty();
    }
    boolean due =
        voter.broken()
            && !status.unhealthySince().isEmpty()
            && MemberProgress.stalledFor(situation, voter, status.unhealthySince())
                    .compareTo(healing.untilReplace())
                >= 0;
    if (!due || voter.pod().isEmpty()) {
      return Optional.empty();
    }
    String unhealthy = "it has been unhealthy for " + healing.replaceAfter();
    if (voter.unreachable()) {
      return Optional.of(
          new Need(
              Cause.UNHEALTHY,
              unhealthy + ", and its node " + voter.pod().get().node() + " does not respond"));
    }
    boolean template =
        hasTemplateFault(voter) || (differsFromOthers(situation, voter) && !status.failsAlone());
    return template ? Optional.empty() : Optional.of(new Need(Cause.UNHEALTHY, unhealthy));
  }

  /** Whether it is the first of a rolling update, or keeps a template that was changed again. */
  private static boolean differsFromOthers(Situation situation, MemberView voter) {
    String own = voter.pod().orElseThrow().templateHash();
    return situation.voters().stream()
        .flatMap(other -> other.pod().stream())
        .anyMatch(pod -> !pod.templateHash().equals(own));
  }

  private static boolean begin(Situation situation, MemberView voter, Need need, Draft draft) {
    boolean healthy = situation.healthy(voter);
    if (healthy && (situation.voterCount() < situation.wantedVoters() || !situation.mayBegin())) {
      // A member that still serves is removed only from a cluster of full size.
      return false;
    }
    Optional<Blocked> blocked =
        healthy
            ? Guards.all(situation, Guard.Kind.REMOVE, voter)
            : Guards.state(situation, Guard.Kind.REMOVE, voter);
    if (blocked.isPresent()) {
      draft.blocked(blocked.get(), "replacing " + voter.name());
      return false;
    }
    draft.event(
        EventReason.MEMBER_REPLACING,
        voter.name(),
        voter.name() + " is replaced because " + need.why());
    RemoveMember.begin(situation, draft, voter, "", need.cause(), false);
    return true;
  }
}
