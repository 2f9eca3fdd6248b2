package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.guard.Guards;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.Guard.Blocked;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction.Cause;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Restarts voters one at a time, until each has a pod that is newer than the operation's start. */
record RestartTask(KvorumOperation operation, KvorumOperationSpec.Restart request) implements Task {
  @Override
  public Traits traits() {
    return new Traits(Lane.MEMBERS, Impact.DISRUPTS, Repetition.ON_REQUEST);
  }

  @Override
  public Optional<String> result(Situation situation) {
    boolean restarted =
        started()
            && left(situation).isEmpty()
            && requested(situation).allMatch(member -> member.pod().isPresent());
    return restarted ? Optional.of("all requested members have restarted") : Optional.empty();
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    return request.members().stream()
        .filter(name ->
            !started() && situation.member(name).filter(member -> member.voter(true)).isEmpty())
        .findFirst()
        .map(name ->
            situation.member(name).isEmpty()
                ? "there is no member " + name
                : name + " is not a voter");
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    List<MemberView> left = left(situation);
    if (left.isEmpty()) {
      return false;
    }
    MemberView next = RestartOrder.of(situation, left).getFirst();
    Optional<Blocked> guards =
        RestartOrder.serves(situation, next)
            ? Guards.lockout(situation).or(() -> Guards.all(situation, Guard.Kind.RESTART, next))
            : Optional.empty();
    String reason = request.reason().isEmpty() ? Api.word(Cause.OPERATION) : request.reason();
    return Tasks.begin(
        this,
        guards,
        draft,
        () -> RestartMember.begin(situation, draft, next, Cause.OPERATION, name(), reason));
  }

  private Stream<MemberView> requested(Situation situation) {
    return situation.voters().stream()
        .filter(member -> request.members().isEmpty() || request.members().contains(member.name()));
  }

  private List<MemberView> left(Situation situation) {
    Instant start = Api.time(operation.known().startedAt()).orElse(situation.at());
    return requested(situation)
        .filter(member -> member.pod().filter(pod -> pod.createdAt().isBefore(start)).isPresent())
        .toList();
  }
}
