package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.ResizeProblem;
import io.kvorum.operator.cluster.observe.Observation.ResizeProblem.Kind;
import io.kvorum.operator.crd.CurrentAction;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Compares a member's volume with {@code storage.size}. A larger volume is left alone.
 *
 * <p>Some CSI drivers expand only detached volumes. The resizer renews the PVC's error with each
 * attempt, at least every five minutes, unless the driver has said that the volume is in use. It
 * then waits until no pod has the PVC. So an error that has stopped changing asks for a restart, in
 * which the member stays without a pod until the error is gone.
 */
public final class VolumeGrowth {
  /** A request that the API server has refused is repeated after this time. */
  private static final Duration ASK_AGAIN = Duration.ofMinutes(5);

  /** This is longer than the resizer's longest delay between two attempts. */
  private static final Duration NO_RETRY = Duration.ofMinutes(6);

  /** This covers two attempts, because the first may come before the volume is detached. */
  private static final Duration DETACHED_MAX = Duration.ofMinutes(11);

  private static final Duration PROVISIONING = Duration.ofMinutes(5);

  private VolumeGrowth() {}

  /** Whether the PVC asks for less than the wanted size, and may be asked for more now. */
  public static boolean asksTooLittle(Situation situation, ClaimState claim) {
    return mayAsk(situation, claim) && claim.requestedBytes() < wanted(situation);
  }

  /**
   * Whether an expansion fails whose size has been corrected. Kubernetes lets such a PVC ask for
   * less.
   */
  public static boolean asksTooMuch(Situation situation, ClaimState claim) {
    return mayAsk(situation, claim)
        && claim.resizeProblem().isPresent()
        && isShort(situation, claim)
        && claim.requestedBytes() > wanted(situation);
  }

  /** Whether the volume has neither the size that its PVC asks for nor the wanted one. */
  public static boolean isShort(Situation situation, ClaimState claim) {
    return claim.bound()
        && claim.actualBytes() < Math.min(claim.requestedBytes(), wanted(situation));
  }

  /** Whether the other volumes must wait for this one. They do not wait for its restart. */
  public static boolean comesFirst(Situation situation, ClaimState claim) {
    return isShort(situation, claim)
        && !claim.lost()
        && !claim.fileSystemResizePending()
        && problem(claim, Kind.RETRIED).isEmpty();
  }

  /**
   * Whether the member's pod keeps its volume from growing. A pod that was created after the error
   * has had its attempt.
   */
  public static boolean needsDetaching(Situation situation, MemberView member) {
    return inUseSince(situation, member)
        .flatMap(since -> member.pod().filter(pod -> pod.createdAt().isBefore(since)))
        .isPresent();
  }

  /**
   * Whether a restart has stopped this member, and leaves it without a pod so that its volume can
   * grow.
   */
  public static boolean staysDetached(Situation situation, MemberView member) {
    boolean fails = member.claim().flatMap(claim -> problem(claim, Kind.RETRIED)).isPresent();
    return fails
        && member.pod().isEmpty()
        && situation
            .currentAction()
            .filter(action ->
                action.type() == CurrentAction.Type.RESTART_MEMBER
                    && action.member().equals(member.name()))
            .filter(action ->
                action.cause() == CurrentAction.Cause.FILE_SYSTEM_RESIZE_PENDING
                    || inUseSince(situation, member).isPresent())
            .filter(action ->
                action.step().equals("Stop")
                    && situation.since(action.stepSince()).compareTo(DETACHED_MAX) < 0)
            .isPresent();
  }

  /** Says why the member has no pod. */
  public static String describeWait(MemberView member) {
    return member.name()
        + " stays stopped for up to "
        + DETACHED_MAX.toMinutes()
        + " minutes, because its volume grows only while it is detached";
  }

  /**
   * Whether a new member gets no volume of a size that has been lowered since. An unbound PVC
   * cannot be changed.
   */
  public static boolean waitsForFormerSize(Situation situation, MemberView member) {
    return member
            .claim()
            .filter(claim -> !claim.bound() && claim.requestedBytes() > wanted(situation))
            .isPresent()
        && member
            .pod()
            .filter(pod -> hasPassed(situation, pod.createdAt(), PROVISIONING))
            .isPresent();
  }

  private static Optional<Instant> inUseSince(Situation situation, MemberView member) {
    return member
        .claim()
        .flatMap(claim -> problem(claim, Kind.RETRIED))
        .map(ResizeProblem::at)
        .filter(at -> hasPassed(situation, at, NO_RETRY));
  }

  private static boolean mayAsk(Situation situation, ClaimState claim) {
    boolean refused =
        problem(claim, Kind.REFUSED)
            .filter(problem -> !hasPassed(situation, problem.at(), ASK_AGAIN))
            .isPresent();
    return claim.bound() && !claim.lost() && !claim.terminating() && !refused;
  }

  private static Optional<ResizeProblem> problem(ClaimState claim, Kind kind) {
    return claim.resizeProblem().filter(problem -> problem.kind() == kind);
  }

  private static boolean hasPassed(Situation situation, Instant since, Duration time) {
    return !situation.at().isBefore(since.plus(time));
  }

  private static long wanted(Situation situation) {
    return situation.spec().storage().bytes();
  }
}
