package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.crd.StorageSpec;
import java.util.Optional;

/**
 * G11: a member that serves is stopped only if its successor can be created.
 *
 * <p>A dry run is a request, so it is made only on demand. The engine finds out with {@link
 * #untested} whether a plan needs one, and plans again if it fails. That covers every rule that
 * begins a restart or a removal.
 */
public final class SuccessorAdmitted implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    return situation.observation().placement().rejectedSuccessors().entrySet().stream()
        .filter(one ->
            disruption.target().map(MemberView::name).equals(Optional.of(one.getKey().member())))
        .filter(one ->
            disruption.kind()
                == (one.getKey().kind() == Successor.Kind.POD ? Kind.RESTART : Kind.REMOVE))
        .findFirst()
        .map(one ->
            new Blocked(
                GuardId.SUCCESSOR_ADMITTED,
                "it keeps serving until you correct this: " + one.getValue()));
  }

  /** Returns the successor that the plan relies on, unless its dry run has failed already. */
  public static Optional<Successor> untested(Situation situation, Plan plan) {
    return plan.currentAction()
        .flatMap(action ->
            situation
                .member(action.member())
                .filter(situation::healthy)
                .filter(member -> member.voter(situation.listed()))
                .flatMap(member -> kind(situation, action, member))
                .map(kind -> new Successor(action.member(), kind)))
        .filter(successor ->
            !situation.observation().placement().rejectedSuccessors().containsKey(successor));
  }

  private static Optional<Successor.Kind> kind(
      Situation situation, CurrentAction action, MemberView member) {
    if (action.type() == CurrentAction.Type.RESTART_MEMBER
        && member.pod().orElseThrow().uid().equals(action.podUID())) {
      return Optional.of(Successor.Kind.POD);
    }
    if (action.type() != CurrentAction.Type.REMOVE_MEMBER
        || situation.voterCount() > situation.spec().replicas()) {
      return Optional.empty();
    }
    boolean kept =
        action.keepVolume()
            || situation.spec().storage().retention().whenRemoved() == StorageSpec.Policy.RETAIN;
    return Optional.of(
        kept && !member.volumeDeleting()
            ? Successor.Kind.MEMBER_BESIDE_KEPT_VOLUME
            : Successor.Kind.MEMBER);
  }

  /** Says why the data would not fit a new volume, after {@code storage.size} has been lowered. */
  public static Optional<String> tooSmall(Situation situation, Successor successor) {
    MemberView member = situation.member(successor.member()).orElseThrow();
    long size = situation.spec().storage().bytes();
    boolean lowered = size < member.claim().orElseThrow().requestedBytes();
    long data = member.answer().orElseThrow().inUseBytes();
    return successor.kind() != Successor.Kind.POD && lowered && size < 2 * data
        ? Optional.of(
            "storage.size is "
                + Sizes.text(size)
                + ", but a new volume needs twice the size of the database")
        : Optional.empty();
  }
}
