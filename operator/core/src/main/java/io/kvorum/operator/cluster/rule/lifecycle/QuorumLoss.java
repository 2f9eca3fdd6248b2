package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.BackupFacts;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.ExistingData;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.RestartOrder;
import io.kvorum.operator.cluster.plan.RevisionTrials;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.VolumeGrowth;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;
import io.kvorum.operator.cluster.rule.operation.Operations;
import io.kvorum.operator.cluster.rule.running.FinishCurrent;
import io.kvorum.operator.cluster.state.RestorePreparation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Quorum is not available. Nothing but missing pods on their own claims; those are also what wakes a hibernated cluster. A pod that
 * serves nobody is
 * made anew when its template has changed. Only a quorum recovery that
 * the user asked for may do more. A single voter's restart passes through here as well.
 */
public final class QuorumLoss implements Rung {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  /** How lasting it is. */
  public enum Kind {
    /** Enough members are there and have no leader in common yet. */
    ELECTING,
    /** Members are missing, their volumes are not. */
    TRANSIENT,
    /** A majority has lost its volumes, or has had damaged data for longer than members are given to come back. */
    PERMANENT,
    /** The pods are ready or their nodes do not report, and too few of them answer to tell. */
    UNOBSERVABLE
  }

  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (situation.recovering()) {
      CurrentAction recovery = situation.currentAction().orElseThrow();
      FinishCurrent.procedure(recovery.type()).advance(situation, recovery, draft);
      draft.current().filter(action -> RestorePreparation.isPreparing(action) && !draft.acts()).ifPresent(restore -> keepServing(situation, restore.member(), draft));
      return true;
    }
    if (situation.clusterId() == 0 || situation.hibernating()) {
      // An adoption keeps this time for itself.
      if (situation.hibernating() || !(ExistingData.find(situation) instanceof ExistingData.Adoptable)) {
        draft.memory().quorumLostSince("");
      }
      return false;
    }
    if (situation.quorumAvailable()) {
      restored(situation, draft);
      return false;
    }
    draft.requeue(Draft.PROMPT);
    boolean waking = draft.memory().hibernated();
    if (draft.memory().quorumLostSince().isEmpty()) {
      draft.memory().quorumLostSince(Api.time(situation.at()));
    }
    if (Operations.recover(situation, draft)) {
      return true;
    }
    Kind kind = kind(situation);
    draft.progress(
        waking ? Reason.WAKING : Reason.FROZEN,
        waking ? "starting the members"
            : kind == Kind.UNOBSERVABLE ? unobservable(situation) : "quorum is not available: " + kind.name().toLowerCase(Locale.ROOT));
    situation.observation().trial().filter(trial -> !trial.forced()).ifPresent(trial -> draft.explain(!trial.failure().isEmpty() ? trial.failure() : trial.member().isEmpty()
        ? "a change of the spec is held back; revert it unless it is the remedy, for which the condition " + RevisionTrials.CONDITION + " says how to force it"
        : trial.member() + " tries a change of the spec, so correct or revert that change if the member does not start"));
    Optional<MemberView> missing = missingPod(situation);
    Optional<MemberView> wrong = wrongPod(situation);
    if (missing.isPresent() && situation.voterCount() == 1 && VolumeGrowth.staysDetached(situation, missing.get())) {
      draft.progress(Reason.RESIZING_VOLUMES, VolumeGrowth.describeWait(missing.get()));
    } else if (missing.isPresent()) {
      start(missing.get(), draft);
    } else if (wrong.isPresent()) {
      draft.act(new Action.DeletePod(wrong.get().name(), wrong.get().pod().orElseThrow().uid(), "TemplateChanged"));
    }
    return true;
  }

  private static void start(MemberView member, Draft draft) {
    draft.act(new Action.StartPod(member.name(), member.spec().initialPeers(), member.spec().clusterToken(), StartMode.EXISTING));
  }

  /** Looks after the old members while a restore fills the new one's PVC. Its pod may get the room of one that no quorum needs. */
  private static void keepServing(Situation situation, String newMember, Draft draft) {
    boolean needsRoom = situation.member(newMember).flatMap(MemberView::pod).filter(PodState::unschedulable).isPresent();
    if (needsRoom && (situation.quorumAvailable() || kind(situation) == Kind.PERMANENT)) {
      return;
    }
    if (situation.quorumAvailable()) {
      new Upkeep().act(situation, draft, newMember);
    } else {
      missingPod(situation).filter(member -> !member.name().equals(newMember)).ifPresent(member -> start(member, draft));
    }
  }

  /** Emits an Event when a loss begins and when it becomes permanent, also for a paused cluster. */
  public static void report(Situation situation, Draft draft) {
    if (situation.quorumAvailable() || situation.clusterId() == 0 || situation.hibernating() || draft.memory().hibernated() || situation.recovering()
        || situation.cluster().isMarkedForDeletion()) {
      return;
    }
    Kind kind = kind(situation);
    String before = situation.status().reason("QuorumAvailable");
    if (kind == Kind.PERMANENT && !before.equals("PermanentLoss")) {
      Duration lost = situation.since(situation.status().memory().quorumLostSince());
      draft.event(EventReason.QUORUM_LOST, "",
          "a majority of the members has lost its data, writes have failed for " + lost.toSeconds() + " s; " + remedy(situation));
    } else if (kind != Kind.UNOBSERVABLE && List.of("LeaderAgreed", "Unobservable").contains(before)) {
      draft.event(EventReason.QUORUM_LOST, "", "writes fail until a majority of the members serves and has a leader; follow the condition Ready if this lasts");
    }
  }

  /** Says what the user can do about a permanent loss. */
  public static String remedy(Situation situation) {
    return (situation.members().stream().allMatch(MemberView::volumeLost)
        ? "no member has a volume any more, so run " + AdvisedCommand.plugin(situation.cluster(), "restore") + " BACKUP"
        : "see status.survivors, then run " + AdvisedCommand.plugin(situation.cluster(), "recover"))
        + " --acknowledge-data-loss; " + BackupFacts.newestVerified(situation);
  }

  /** These pods may still serve clients, so only the user can decide to restart them. */
  private static String unobservable(Situation situation) {
    List<String> outdated = situation.members().stream()
        .filter(member -> situation.outdated(member) && member.podReady() && member.answer().isEmpty()).map(MemberView::name).toList();
    return "the operator cannot observe the quorum"
        + (outdated.isEmpty() ? "" : "; if an earlier spec is the cause, delete the pods that still have it, one at a time: " + String.join(", ", outdated));
  }

  private static void restored(Situation situation, Draft draft) {
    boolean neverLost = situation.status().condition("QuorumAvailable")
        .filter(before -> before.status() == Condition.Status.UNKNOWN && before.lastTransitionTime().equals(draft.memory().quorumLostSince())).isPresent();
    if (!draft.memory().quorumLostSince().isEmpty() && !neverLost) {
      draft.event(draft.memory().hibernated() ? EventReason.WOKEN : EventReason.QUORUM_RESTORED, "", "the members have a leader and a majority is healthy");
    }
    draft.memory().quorumLostSince("");
    draft.memory().hibernated(false);
    draft.memory().finalBackup("");
    draft.memory().finalBackupVerified(false);
  }

  /**
   * A member that ran before and has no pod; a learner too, since its promotion may have been the last thing that happened. One that is being
   * removed may be out of the member list already, and is started only when all others run and respond, and there is no quorum
   * without it: then it was not removed after all.
   */
  private static Optional<MemberView> missingPod(Situation situation) {
    List<MemberView> missing = situation.members().stream()
        // No role: the last member list that could be read did not contain it. No id either: it was restored without its status.
        .filter(member -> member.pod().isEmpty() && !member.volumeLost() && (member.status().role() != null || member.id() == 0) && member.hasRun()).toList();
    Optional<MemberView> staying = missing.stream().filter(voter -> voter.status().phase() != Phase.REMOVING).findFirst();
    if (staying.isPresent()) {
      return staying;
    }
    boolean othersRun = situation.voters().stream()
        .allMatch(voter -> (voter.podReady() && voter.answer().isPresent()) || voter.volumeLost() || voter.status().phase() == Phase.REMOVING);
    boolean waited = situation.since(situation.status().memory().quorumLostSince()).compareTo(PATIENCE) >= 0;
    return othersRun && waited ? missing.stream().findFirst() : Optional.empty();
  }

  /** A pod that serves nobody and is of an old template: what keeps it from running may be what the user has corrected since. */
  private static Optional<MemberView> wrongPod(Situation situation) {
    return situation.members().stream()
        .filter(member -> member.id() != 0 && situation.updatedByRestart(member) && !RestartOrder.serves(situation, member) && !member.unreachable()
            && !member.volumeLost() && !member.podHoldsVolume() && !member.pod().orElseThrow().terminating())
        .findFirst();
  }

  /** How lasting the loss is. */
  public static Kind kind(Situation situation) {
    List<MemberView> voters = situation.voters();
    long gone = voters.stream().filter(voter -> voter.volumeLost() || voter.corrupt() || voter.damaged()).count();
    int tolerated = voters.size() - Situation.quorum(Math.max(1, voters.size()));
    if (!voters.isEmpty() && voters.stream().filter(MemberView::volumeLost).count() > tolerated && !ExistingData.mayStillArrive(situation)) {
      return Kind.PERMANENT;
    }
    if (gone > tolerated) {
      Duration lost = situation.since(situation.status().memory().quorumLostSince());
      return lost.compareTo(situation.spec().healing().untilReplace()) >= 0 ? Kind.PERMANENT : Kind.TRANSIENT;
    }
    // Kubernetes marks the pods of a node that does not report as unready, although they may still serve.
    boolean leaderless = voters.stream().flatMap(voter -> voter.answer().stream()).anyMatch(answer -> answer.leaderId() == 0);
    List<MemberView> ready = voters.stream().filter(voter -> voter.podReady() || (voter.unreachable() && !leaderless)).toList();
    int quorum = Situation.quorum(Math.max(1, voters.size()));
    long answering = voters.stream().filter(voter -> voter.answer().isPresent()).count();
    if (answering >= quorum && !followReadyLeader(ready, quorum)) {
      return Kind.ELECTING;
    }
    return ready.size() >= quorum ? Kind.UNOBSERVABLE : Kind.TRANSIENT;
  }

  /** Whether a majority is ready, and is silent or follows the same ready leader. Then only the operator's view is incomplete. */
  private static boolean followReadyLeader(List<MemberView> ready, int quorum) {
    return ready.stream().filter(leader -> follows(leader, leader))
        .anyMatch(leader -> ready.stream().filter(voter -> follows(voter, leader)).count() >= quorum);
  }

  private static boolean follows(MemberView voter, MemberView leader) {
    return voter.answer().map(answer -> answer.leaderId() != 0 && answer.leaderId() == leader.id()).orElse(true);
  }
}
