package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Computes the condition VolumesIntact, which says whether every voter has a volume that stays.
 *
 * <p>Kubernetes cannot take back the deletion of a PVC. It keeps the PVC while a pod uses it, and
 * lets no new pod use it. The member therefore serves as before, and loses its data when its pod is
 * deleted. A voter is called sound here if its volume exists and is not being deleted.
 */
public record VolumeHealth(Condition.Status status, String reason, String message) {
  /** The type of the condition. */
  public static final String INTACT = "VolumesIntact";

  /** A restart usually takes less than this. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Evaluates the volumes of the voters. */
  public static VolumeHealth of(Situation situation) {
    String faults =
        watched(situation).stream()
            .flatMap(voter -> fault(voter).stream())
            .collect(Collectors.joining("; "));
    if (faults.isEmpty()) {
      return new VolumeHealth(Condition.Status.TRUE, "Intact", "");
    }
    return deleting(situation).isEmpty()
        ? new VolumeHealth(Condition.Status.FALSE, EventReason.VOLUME_LOST.text(), faults)
        : new VolumeHealth(
            Condition.Status.FALSE,
            EventReason.VOLUME_DELETING.text(),
            faults + "; " + nextStep(situation));
  }

  /** Returns the voters whose volume is being deleted. */
  public static List<MemberView> deleting(Situation situation) {
    return watched(situation).stream().filter(MemberView::volumeDeleting).toList();
  }

  /** Returns the voters whose volume will outlive their pod. */
  public static List<MemberView> sound(Situation situation) {
    return situation.voters().stream()
        .filter(voter -> !voter.volumeLost() && !voter.volumeDeleting())
        .toList();
  }

  /** Whether volumes are being deleted, and the other voters are no quorum. */
  public static boolean tooFewCopies(Situation situation) {
    return !deleting(situation).isEmpty()
        && sound(situation).size() < Situation.quorum(situation.voterCount());
  }

  /** Whether the volume of this former voter would be the only one that is not being deleted. */
  public static boolean mayBeLastCopy(Situation situation, MemberView former) {
    return !former.volumeLost()
        && !former.volumeDeleting()
        && !deleting(situation).isEmpty()
        && sound(situation).isEmpty();
  }

  /** Whether volumes are being deleted, and the operator cannot move their data without help. */
  public static boolean needsUser(Situation situation) {
    return !deleting(situation).isEmpty()
        && (situation.spec().paused()
            || !situation.quorumAvailable()
            || isStuck(situation)
            || blockingVoter(situation).isPresent());
  }

  /** Names the member's PVC or PV, which is being deleted. */
  public static String describe(MemberView member) {
    var claim = member.claim().orElseThrow();
    return (claim.terminating() ? "the PVC " + claim.name() : "the PV")
        + " of "
        + member.name()
        + " is being deleted";
  }

  /** Emits one Event for each fault that the member's condition does not name yet. */
  static void addEvents(Situation situation, Draft draft) {
    for (MemberView voter : watched(situation)) {
      String known = voter.condition(INTACT).map(Condition::reason).orElse("");
      Optional<String> fault = fault(voter).filter(_ -> !known.equals(reason(voter)));
      if (fault.isPresent() && voter.volumeLost()) {
        draft.event(EventReason.VOLUME_LOST, "", fault.get());
      } else if (fault.isPresent()) {
        // An operator that has just started may not see the quorum yet, and an Event stays.
        String step =
            situation.quorumAvailable()
                ? nextStep(situation)
                : "do not delete the members' pods, and follow the condition " + INTACT;
        draft.event(EventReason.VOLUME_DELETING, "", fault.get() + "; " + step);
      }
    }
  }

  private static List<MemberView> watched(Situation situation) {
    return situation.cluster().isMarkedForDeletion() ? List.of() : situation.voters();
  }

  /** Returns the reason of a member's own condition, which it has only during a fault. */
  public static String reason(MemberView voter) {
    return (voter.volumeLost() ? EventReason.VOLUME_LOST : EventReason.VOLUME_DELETING).text();
  }

  public static Optional<String> fault(MemberView voter) {
    if (voter.volumeLost()) {
      return Optional.of(voter.name() + " has lost its volume");
    }
    return voter.volumeDeleting() ? Optional.of(describe(voter)) : Optional.empty();
  }

  private static boolean isStuck(Situation situation) {
    return tooFewCopies(situation) && situation.status().memory().failures() > 0;
  }

  /** No member can join while a voter is down. One with a deleted volume is soon removed. */
  private static Optional<MemberView> blockingVoter(Situation situation) {
    return sound(situation).stream()
        .filter(MemberView::broken)
        .filter(voter -> situation.since(voter.status().unhealthySince()).compareTo(PATIENCE) >= 0)
        .findFirst();
  }

  private static String nextStep(Situation situation) {
    String step;
    if (situation.spec().paused()) {
      step = "set spec.paused to false, so that the operator can move the data to new volumes";
    } else if (!situation.quorumAvailable()) {
      step =
          "the data cannot move to new volumes without a quorum, so bring back the members that do"
              + " not serve, and set the reclaim policy of the PVs to Retain";
    } else if (blockingVoter(situation).isPresent()) {
      String voter = blockingVoter(situation).get().name();
      step =
          "the data cannot move while %s is down, so bring that member back, or run %s %s"
              .formatted(voter, AdvisedCommand.plugin(situation.cluster(), "replace"), voter);
    } else if (isStuck(situation)) {
      step =
          "the operator has failed to move the data and tries again, so take a backup, and make"
              + " room for one more pod and PVC";
    } else {
      step =
          "the operator moves the data to new volumes"
              + (situation.spec().hibernated() ? ", and the cluster hibernates afterwards" : "");
    }
    return step + "; do not delete the members' pods until the data has moved";
  }
}
