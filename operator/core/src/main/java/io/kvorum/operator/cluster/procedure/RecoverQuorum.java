package io.kvorum.operator.cluster.procedure;

import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.PendingInspections;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Goes on with one member after a majority was lost for good. The member of the current action is the survivor, once it is chosen.
 *
 * <ol>
 *   <li>Stop: every pod goes, and is proven gone by its absence.
 *   <li>Inspect: what is left is read. The survivor is the one with the highest term and index; another that the user names is taken only when
 *       the user also
 *       says which revision it must have and it has it. Only such a survivor is also taken while another volume cannot be inspected.
 *   <li>Copy: its data is copied first.
 *   <li>Force: it starts alone with a forced membership of one and a new cluster token.
 *   <li>Latch: it leads, and has the revision asked for; its new cluster id is latched.
 *   <li>Settle: it is restarted without force, since a forced start that happens again would drop the members that joined meanwhile.
 *       A survivor whose volume is being deleted could not start again, so it keeps its pod until it is replaced.
 *   <li>Discard: the other members' objects and claims go. Then the cluster grows as it always does, and {@link Aftermath} takes a backup.
 * </ol>
 *
 * Up to the copy nothing is lost by a failure: the pods start again on their claims.
 */
public final class RecoverQuorum implements Procedure {
  /** First step. */
  public static final String STOP = "Stop";

  static final String INSPECT = "Inspect";
  static final String COPY = "Copy";
  static final String FORCE = "Force";
  static final String SETTLE = "Settle";
  static final String DISCARD = "Discard";
  private static final String BLOCKED_ADVICE =
      "; correct the cause, delete a PVC whose data is lost, or delete this KvorumOperation and recover with --survivor and --min-revision";

  /** Returns why a recovery would fail, as far as that is known before the members are stopped. */
  public static Optional<String> refusal(Situation situation, KvorumOperationSpec.RecoverQuorum request) {
    if (unreachablePod(situation).isPresent()) {
      return unreachablePod(situation).map(why -> why + ", and request the recovery again if the quorum stays lost");
    }
    List<String> candidates = candidates(situation).stream().map(MemberView::name).toList();
    if (candidates.isEmpty()) {
      return Optional.of("no member has readable data; restore a backup instead");
    }
    return request.survivor().isEmpty() || candidates.contains(request.survivor()) ? Optional.empty()
        : Optional.of(request.survivor() + " has no readable data; the members with a volume are " + String.join(", ", candidates));
  }

  /** Says which pod cannot be stopped. Its member may still serve, or come back and restore the quorum. */
  private static Optional<String> unreachablePod(Situation situation) {
    return situation.members().stream().filter(MemberView::unreachable).findFirst().map(member ->
        "the pod of " + member.name() + " is on an unreachable node; repair that node, or turn it off and delete its Node object");
  }

  private static void show(String doing, Draft draft) {
    draft.progress(Reason.RECOVERING_QUORUM, "quorum recovery: " + doing);
  }

  @Override
  public void advance(Situation situation, CurrentAction action, Draft draft) {
    show("choosing the member with the most data", draft);
    draft.current(action);
    boolean undecided = List.of(STOP, INSPECT, COPY).contains(action.step());
    boolean late = operation(situation, action)
        .map(found -> MemberProgress.stalledFor(situation, action.startedAt()).compareTo(Duration.ofSeconds(found.getSpec().deadlineSeconds())) > 0).orElse(true);
    if (undecided && late) {
      PendingInspections pending = pending(situation, action);
      boolean inspecting = action.step().equals(INSPECT) && !pending.members().isEmpty();
      fail(situation, action, draft, "not done before the deadline" + (inspecting ? "; " + pending.describe() : ""));
      return;
    }
    switch (action.step()) {
      case STOP -> stop(situation, action, draft);
      case INSPECT -> inspect(situation, action, draft);
      case COPY -> copy(situation, action, draft);
      case FORCE -> force(situation, action, draft);
      case SETTLE -> settle(situation, action, draft);
      default -> discard(situation, action, draft);
    }
  }

  private void stop(Situation situation, CurrentAction action, Draft draft) {
    if (situation.observation().pods().isEmpty()) {
      inspect(situation, Steps.to(action, INSPECT, situation.at()), draft);
      return;
    }
    show("waiting until these pods have stopped: " + situation.observation().pods().stream().map(PodState::member).sorted().collect(Collectors.joining(", ")), draft);
    unreachablePod(situation).ifPresent(draft::explain);
    situation.observation().pods().stream().filter(pod -> !pod.terminating()).findFirst().ifPresent(pod -> {
      draft.current(Steps.issue(action));
      draft.act(new Action.DeletePod(pod.member(), pod.uid(), "QuorumRecovery"));
    });
  }

  private static List<MemberView> candidates(Situation situation) {
    boolean adopting = situation.clusterId() == 0;
    return situation.members().stream().filter(member -> !member.volumeLost() && (member.id() != 0 || (adopting && member.hasRun()))).toList();
  }

  private static List<DataReport> reports(Situation situation, CurrentAction action) {
    Instant started = Api.time(action.startedAt()).orElse(Instant.EPOCH);
    return situation.observation().data().stream().filter(report -> !report.at().isBefore(started)).toList();
  }

  /** A survivor that the user names together with its revision is compared with no other member. */
  private static PendingInspections pending(Situation situation, CurrentAction action) {
    Optional<String> only = operation(situation, action).map(found -> found.getSpec().recoverQuorum())
        .filter(wish -> !wish.survivor().isEmpty() && wish.minRevision() != null).map(wish -> wish.survivor());
    List<String> known = reports(situation, action).stream().map(DataReport::member).toList();
    return new PendingInspections(
        situation, candidates(situation).stream().filter(member -> !known.contains(member.name()) && only.map(member.name()::equals).orElse(true)).toList());
  }

  private void inspect(Situation situation, CurrentAction action, Draft draft) {
    draft.current(action);
    PendingInspections pending = pending(situation, action);
    if (!pending.members().isEmpty()) {
      String message = pending.describe() + (pending.hasProblem() ? BLOCKED_ADVICE : "");
      draft.progress(pending.hasProblem() ? Reason.WAITING_FOR_USER : Reason.RECOVERING_QUORUM, "quorum recovery: " + message);
      draft.current(Steps.issue(action));
      draft.act(pending.next());
      return;
    }
    List<MemberView> candidates = candidates(situation);
    List<DataReport> reports = reports(situation, action);
    Optional<DataReport> best = reports.stream()
        .filter(report -> report.readable() && candidates.stream().anyMatch(member -> member.name().equals(report.member())))
        .max(Comparator.comparing(DataReport::lastTerm).thenComparing(DataReport::lastIndex));
    Optional<KvorumOperation> operation = operation(situation, action);
    if (operation.isEmpty() || (best.isEmpty() && operation.get().getSpec().recoverQuorum().survivor().isEmpty())) {
      fail(situation, action, draft, "no member has readable data");
      return;
    }
    String wish = operation.get().getSpec().recoverQuorum().survivor();
    Long least = operation.get().getSpec().recoverQuorum().minRevision();
    DataReport chosen = wish.isEmpty() ? best.get() : reports.stream().filter(report -> report.member().equals(wish) && report.readable()).findFirst().orElse(null);
    if (chosen == null) {
      fail(situation, action, draft, wish + " has no readable data");
    } else if (least != null && chosen.revision() < least) {
      fail(situation, action, draft, chosen.member() + " has only revision " + chosen.revision() + ", which is below minRevision");
    } else if (least == null && !chosen.member().equals(best.get().member())) {
      fail(situation, action, draft, best.get().member() + " has more recent data than " + wish + "; set minRevision to accept the loss");
    } else {
      draft.event(EventReason.QUORUM_RECOVERY, chosen.member(),
          "recovering from " + chosen.member() + " at revision " + chosen.revision() + ", term " + chosen.lastTerm() + ", index " + chosen.lastIndex());
      copy(situation, Steps.next(action, chosen.member(), List.of(), COPY, situation.at()), draft);
    }
  }

  private void copy(Situation situation, CurrentAction action, Draft draft) {
    show("copying the PVC of " + action.member(), draft);
    draft.current(action);
    Optional<MemberView> survivor = situation.member(action.member()).filter(member -> !member.volumeLost());
    if (survivor.isEmpty()) {
      fail(situation, action, draft, action.member() + " has lost its volume");
    } else if (survivor.get().claim().orElseThrow().copied()) {
      // The token is written before the pod that uses it is started.
      draft.memory().clusterToken(situation.cluster().getMetadata().getName() + "-" + action.operation() + "-" + action.startedAt());
      draft.current(Steps.to(action, FORCE, situation.at()));
    } else {
      draft.current(Steps.issue(action));
      draft.act(new Action.CopyClaim(action.member()));
    }
  }

  private void force(Situation situation, CurrentAction action, Draft draft) {
    show("waiting until " + action.member() + " leads alone", draft);
    Optional<MemberView> survivor = situation.member(action.member());
    if (survivor.isEmpty() || survivor.get().volumeLost()) {
      fail(situation, action, draft, action.member() + " has lost its volume; its copy is kept");
      return;
    }
    MemberView member = survivor.get();
    if (member.pod().isEmpty()) {
      draft.current(Steps.issue(action));
      draft.act(new Action.StartPod(
          member.name(), List.of(member.name() + "=" + member.spec().peerURL()), situation.clusterToken(), StartMode.FORCE_NEW_CLUSTER));
      return;
    }
    Optional<MemberAnswer> answer = alone(situation, member);
    if (answer.isEmpty()) {
      return;
    }
    Long least = operation(situation, action).map(found -> found.getSpec().recoverQuorum().minRevision()).orElse(null);
    if (least != null && answer.get().revision() < least) {
      fail(situation, action, draft, member.name() + " started with revision " + answer.get().revision() + ", which is below minRevision; its copy is kept");
      return;
    }
    draft.latch(answer.get().clusterId());
    draft.current(Steps.pod(Steps.to(action, SETTLE, situation.at()), member.pod().get().uid()));
  }

  private void settle(Situation situation, CurrentAction action, Draft draft) {
    show("waiting until " + action.member() + " has restarted without the force", draft);
    MemberView member = situation.member(action.member()).orElse(null);
    if (member == null) {
      fail(situation, action, draft, action.member() + " no longer exists");
      return;
    }
    Optional<PodState> pod = member.pod();
    if (pod.isEmpty()) {
      draft.current(Steps.issue(action));
      draft.act(new Action.StartPod(
          member.name(), List.of(member.name() + "=" + member.spec().peerURL()), situation.clusterToken(), StartMode.EXISTING));
    } else if (pod.get().uid().equals(action.podUID()) && !member.podHoldsVolume()) {
      if (!pod.get().terminating()) {
        draft.current(Steps.issue(action));
        draft.act(new Action.DeletePod(member.name(), pod.get().uid(), "QuorumRecovery"));
      }
    } else if (alone(situation, member).isPresent()) {
      draft.phase(member.name(), Phase.VOTING);
      discard(situation, Steps.to(action, DISCARD, situation.at()), draft);
    }
  }

  private void discard(Situation situation, CurrentAction action, Draft draft) {
    show("deleting the members other than " + action.member(), draft);
    draft.current(action);
    Optional<MemberView> other = situation.members().stream().filter(member -> !member.name().equals(action.member())).findFirst();
    if (other.isPresent()) {
      draft.phase(other.get().name(), Phase.REMOVING);
      draft.current(Steps.issue(action));
      draft.act(new Action.ReleaseMember(other.get().name(), other.get().mayHoldOtherData() || VolumeHealth.mayBeLastCopy(situation, other.get())));
      return;
    }
    draft.memory().recovered(action.operation());
    draft.memory().quorumLostSince("");
    operation(situation, action).ifPresent(operation -> Aftermath.begin(situation, operation, draft, "the cluster continues with " + action.member()));
    draft.event(EventReason.QUORUM_RESTORED, action.member(), "the cluster continues with " + action.member());
    draft.succeeded();
  }

  /** The member's answer once it leads a cluster of itself alone. */
  static Optional<MemberAnswer> alone(Situation situation, MemberView member) {
    boolean listedAlone = situation.observation().store().membership()
        .map(list -> list.members().size() == 1 && list.members().getFirst().peerUrls().contains(member.spec().peerURL())).orElse(false);
    return member.answer().filter(answer -> listedAlone && answer.clusterId() != 0 && answer.leaderId() != 0 && answer.leaderId() == answer.memberId());
  }

  private static Optional<KvorumOperation> operation(Situation situation, CurrentAction action) {
    return situation.operationOf(action).filter(operation -> operation.getSpec().recoverQuorum() != null);
  }

  private static void fail(Situation situation, CurrentAction action, Draft draft, String why) {
    operation(situation, action).ifPresent(operation -> draft.operation(operation, KvorumOperationStatus.Phase.FAILED, action.step(), why));
    draft.failed();
  }
}
