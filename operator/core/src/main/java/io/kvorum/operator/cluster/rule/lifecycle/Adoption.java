package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.ExistingData;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.PendingInspections;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.operation.Operations;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Takes over existing data in place of a bootstrap; {@link ExistingData} decides when.
 *
 * <ol>
 *   <li>Pods that run already are left running.
 *   <li>If none does, each volume is inspected first, and only a bare quorum is started, which
 *       includes the member with the longest log. That member then wins the election. Snapshots of
 *       the volumes are taken at different times, so another leader could lack entries that this
 *       member has already applied. If an inspection cannot run, the adoption waits for the user.
 *   <li>Every pod starts as an existing member that knows no peers, so an empty volume neither
 *       forms a cluster nor joins one.
 *   <li>When the members agree on a leader, their cluster id is latched. Healing does the rest.
 * </ol>
 *
 * <p>A quorum recovery and a restore in place are possible all along.
 */
public final class Adoption implements Rung {
  /** If there are fewer PVCs than members, more are awaited for this long after the last one. */
  static final Duration PVC_ARRIVAL_WAIT = Duration.ofSeconds(30);

  /** The time without progress that each set of pods has to form a quorum. */
  static final Duration STEP_TIMEOUT = Duration.ofMinutes(2);

  @Override
  public boolean decide(Situation situation, Draft draft) {
    switch (ExistingData.find(situation)) {
      case ExistingData.None none -> {
        return false;
      }
      case ExistingData.Undecided undecided -> askUser(situation, undecided.message(), draft);
      case ExistingData.Misplaced misplaced -> {
        askUser(situation, misplaced.message(), draft);
        // A copy must not talk to the original cluster under the ids of its members.
        situation.observation().pods().stream()
            .filter(pod -> !pod.terminating())
            .findFirst()
            .ifPresent(
                pod -> draft.act(new Action.DeletePod(pod.member(), pod.uid(), "Misplaced")));
      }
      case ExistingData.Adoptable data -> adopt(situation, draft);
    }
    return true;
  }

  private static void askUser(Situation situation, String message, Draft draft) {
    boolean reported =
        situation.status().reason("Progressing").equals(Api.word(Reason.WAITING_FOR_USER));
    if (!reported) {
      draft.event(EventReason.EXISTING_DATA, "", message);
    }
    draft.progress(Reason.WAITING_FOR_USER, message);
  }

  private static void adopt(Situation situation, Draft draft) {
    draft.requeue(Draft.PROMPT);
    if (situation.listed() && situation.leader().isPresent()) {
      latch(situation, draft);
      return;
    }
    if (draft.memory().quorumLostSince().isEmpty()) {
      draft.memory().quorumLostSince(Api.time(situation.at()));
    }
    Optional<SpecCheck.Refusal> refusal = SpecCheck.check(situation);
    if (refusal.isPresent()) {
      draft.progress(Reason.ADOPTING, refusal.get().message());
    } else if (!Operations.recover(situation, draft)) {
      start(situation, draft);
    }
  }

  private static void latch(Situation situation, Draft draft) {
    long id = situation.observation().store().membership().orElseThrow().clusterId();
    long revision =
        situation.members().stream()
            .flatMap(member -> member.answer().stream())
            .mapToLong(MemberAnswer::revision)
            .max()
            .orElse(0);
    draft.latch(id);
    // A later restore without a quorum must not go back behind the revisions that clients have
    // seen.
    draft.memory().revisionFloor(revision);
    draft.memory().quorumLostSince("");
    situation.voters().forEach(voter -> draft.phase(voter.name(), KvorumMemberStatus.Phase.VOTING));
    String what = "the existing cluster " + Api.id(id) + " was adopted at revision " + revision;
    draft.progress(Reason.ADOPTING, what);
    draft.event(EventReason.CLUSTER_ADOPTED, "", what);
  }

  private static void start(Situation situation, Draft draft) {
    List<MemberView> members =
        situation.members().stream()
            .filter(member -> member.hasRun() && !member.volumeLost())
            .toList();
    List<PodState> pods = situation.observation().pods();
    Duration waited = situation.since(situation.status().memory().quorumLostSince());
    draft.progress(Reason.ADOPTING, "starting the existing members on their PVCs");
    if (pods.isEmpty()
        && members.size() < situation.spec().replicas()
        && ExistingData.sinceLastArrival(situation).compareTo(PVC_ARRIVAL_WAIT) < 0) {
      draft.progress(
          Reason.ADOPTING,
          members.size()
              + " of "
              + situation.spec().replicas()
              + " PVCs exist; waiting for the others");
      return;
    }
    List<MemberView> uninspected =
        members.stream().filter(member -> report(situation, member).isEmpty()).toList();
    if (pods.isEmpty() && members.size() > 1 && !uninspected.isEmpty()) {
      inspect(situation, new PendingInspections(situation, uninspected), draft);
      return;
    }
    boolean overdue =
        pods.stream()
            .allMatch(pod ->
                MemberProgress.stalledFor(situation, Api.time(pod.createdAt()))
                        .compareTo(STEP_TIMEOUT)
                    >= 0);
    Optional<MemberView> next =
        members.stream().filter(member -> member.pod().isEmpty()).max(byLog(situation));
    Optional<MemberView> outdated =
        members.stream()
            .filter(member ->
                situation.updatedByRestart(member)
                    && !RestartOrder.serves(situation, member)
                    && !member.pod().orElseThrow().terminating())
            .findFirst();
    if (next.isPresent() && (overdue || pods.size() < Situation.quorum(members.size()))) {
      MemberView member = next.get();
      draft.act(
          new Action.StartPod(
              member.name(),
              List.of(member.name() + "=" + member.spec().peerURL()),
              member.spec().clusterToken(),
              StartMode.EXISTING));
    } else if (outdated.isPresent() && !outdated.get().pod().orElseThrow().started()) {
      draft.act(
          new Action.DeletePod(
              outdated.get().name(), outdated.get().pod().orElseThrow().uid(), "TemplateChanged"));
    } else if (overdue && waited.compareTo(STEP_TIMEOUT) >= 0) {
      askUser(situation, stalled(situation, members), draft);
    }
  }

  private static void inspect(Situation situation, PendingInspections pending, Draft draft) {
    if (pending.hasProblem()) {
      askUser(
          situation,
          "no member starts until the one with the latest data is known; "
              + pending.describe()
              + "; correct the cause, for example in spec.podTemplate, or delete a PVC whose data"
              + " is lost",
          draft);
    } else {
      draft.progress(
          Reason.ADOPTING, "inspecting the PVCs to find the member with the latest data");
    }
    draft.act(pending.next());
  }

  private static Optional<DataReport> report(Situation situation, MemberView member) {
    return situation.observation().data().stream()
        .filter(report -> report.member().equals(member.name()))
        .findFirst();
  }

  private static Comparator<MemberView> byLog(Situation situation) {
    return Comparator.comparing(
            (MemberView member) -> report(situation, member).map(DataReport::lastTerm).orElse(-1L))
        .thenComparing(member -> report(situation, member).map(DataReport::lastIndex).orElse(-1L));
  }

  private static String stalled(Situation situation, List<MemberView> members) {
    if (members.size() >= Situation.quorum(situation.spec().replicas())
        && members.stream().allMatch(MemberView::podReady)) {
      return "the existing members run but do not respond to the operator; check the"
          + " NetworkPolicies, and if their Secrets were lost, delete the pods one at a time"
          + " so that they start with the new certificates and root password";
    }
    return "the existing members have no quorum, and "
        + members.size()
        + " of their PVCs exist; restore the missing PVCs, or continue with what is left: "
        + AdvisedCommand.plugin(situation.cluster(), "recover")
        + " --acknowledge-data-loss";
  }
}
