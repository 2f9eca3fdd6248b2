package io.kvorum.operator.cluster.procedure;

import static io.kvorum.operator.cluster.state.RestorePreparation.BACKUP;
import static io.kvorum.operator.cluster.state.RestorePreparation.CREATE;
import static io.kvorum.operator.cluster.state.RestorePreparation.FILL;
import static io.kvorum.operator.cluster.state.RestorePreparation.isPreparing;

import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.DeltaIndex;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.cluster.member.SeedRestore;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.ActionParameters;
import io.kvorum.operator.cluster.plan.ActionParameters.Restore;
import io.kvorum.operator.cluster.plan.BackupFacts;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberDiagnosis;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Replaces the cluster's data with a backup. The member of the current action is the new one.
 *
 * <ol>
 *   <li>Create: the new member gets its object and its PVC.
 *   <li>Fill: a pod restores the backup onto that PVC, and completes without starting the member.
 *       Revisions jump beyond all that clients have seen.
 *   <li>Backup: that pod is deleted, and the {@link ClosingBackup} saves the last writes.
 *   <li>Stop: the old members have served until now. Their pods are deleted. One on an unreachable
 *       node may still run, which is harmless as long as those are a minority.
 *   <li>Start: the new member starts on its data, outside the client Service. When it leads, its
 *       cluster ID is recorded.
 *   <li>Discard: it gets clients once its users are up to date. The old members and their PVCs are
 *       deleted, except for the former leader's PVC. Then the cluster grows, and {@link Aftermath}
 *       takes a backup.
 * </ol>
 *
 * <p>Before Discard, any failure leads to Undo. That deletes the new member, and old ones that were
 * stopped start again on their volumes. Each of those steps has the operation's deadline.
 */
public final class RestoreInPlace implements Procedure {
  private static final String STOP = "Stop";
  private static final String START = "Start";
  private static final String DISCARD = "Discard";
  private static final String UNDO = "Undo";

  /** Releases before 0.8.0 filled the PVC and started the member in one pod, after the stop. */
  private static final String FILL_AND_START = "Restore";

  private static final long REVISION_BUMP = 1_000_000_000L;

  /** A refused write or a crash may be an accident, but not this often. */
  private static final int ATTEMPTS = 3;

  /** The cluster is down while the new member starts, so that may stall only for this long. */
  private static final Duration START_PATIENCE = Duration.ofMinutes(5);

  /** Clients wait this long at most until the backup's revoked credentials are removed. */
  private static final Duration USERS_PATIENCE = Duration.ofSeconds(30);

  /** The reasons for which a pod waits that no retry removes. */
  private static final Set<String> PERMANENT =
      Set.of(
          PodState.RESTORE_FAILED,
          "CreateContainerConfigError",
          "InvalidImageName",
          "ErrImageNeverPull");

  /** Returns why the restore cannot begin. */
  public static Optional<String> refusal(
      Situation situation, KvorumOperationSpec.RestoreInPlace request) {
    Places.Found found = find(situation, request, 0);
    if (found.restore().isEmpty()) {
      return Optional.of(found.problem());
    }
    List<KvorumBackup> backups = situation.observation().backups().all();
    return BackupFacts.restoreRefusal(situation, request.backupRef())
        .or(() ->
            DeltaIndex.find(request.backupRef(), backups)
                .flatMap(Chains::claim)
                .filter(situation.observation().backups().lostClaims()::contains)
                .map(claim ->
                    "the PVC "
                        + claim
                        + " with this backup is gone or being deleted; choose another"
                        + " backup"))
        .or(() -> Places.uncovered(request.backupRef(), found.restore().get(), backups))
        .or(() -> stopRefusal(situation, ""));
  }

  /** Returns why the members other than the new one must not be stopped. */
  private static Optional<String> stopRefusal(Situation situation, String newMember) {
    List<String> cutOff =
        situation.voters().stream().filter(MemberView::unreachable).map(MemberView::name).toList();
    if (cutOff.size() >= Situation.quorum(situation.voterCount())) {
      return Optional.of(
          "a majority ("
              + String.join(", ", cutOff)
              + ") is on unreachable nodes, and may still accept writes there; repair those nodes,"
              + " or turn them off and delete their Node objects, and request the restore again");
    }
    return situation.members().stream()
        .filter(member ->
            !member.name().equals(newMember)
                && member.podHoldsVolume()
                && !member.pod().orElseThrow().terminating())
        .findFirst()
        .map(member ->
            VolumeHealth.describe(member)
                + ", so the member could not start again; wait until it is replaced, or delete"
                + " its pod yourself to give up this copy of the data");
  }

  /** Begins the procedure. The caller has asked {@link #refusal}. */
  public static void begin(Situation situation, KvorumOperation operation, Draft draft) {
    String name = operation.getMetadata().getName();
    Duration bound = Duration.ofSeconds(operation.getSpec().deadlineSeconds());
    CurrentAction action =
        Steps.begin(
            Type.RESTORE_IN_PLACE,
            newName(situation, draft),
            CREATE,
            situation.at(),
            bound,
            name,
            "requested by " + name);
    draft.operation(operation, Phase.RUNNING, CREATE, "");
    draft.event(
        EventReason.RESTORING,
        "",
        "restoring KvorumBackup "
            + operation.getSpec().restoreInPlace().backupRef()
            + " onto a new PVC; the members are stopped afterwards");
    new RestoreInPlace()
        .advance(
            situation,
            new Restore(keptMember(situation), seenRevision(situation)).into(action),
            draft);
  }

  /** Whether an undo would delete this member, which must therefore get no clients. */
  public static boolean mayDiscard(KvorumClusterStatus status, String member) {
    CurrentAction action = status.currentAction();
    return action != null
        && action.type() == Type.RESTORE_IN_PLACE
        && action.member().equals(member)
        && !action.step().equals(DISCARD);
  }

  private static String newName(Situation situation, Draft draft) {
    return situation.cluster().getMetadata().getName() + "-" + draft.ordinal();
  }

  private static String keptMember(Situation situation) {
    return situation
        .leading()
        .or(() ->
            situation.members().stream()
                .filter(member -> !member.volumeLost() && member.id() != 0)
                .findFirst())
        .map(MemberView::name)
        .orElse("");
  }

  /** Returns the highest revision that a client may have seen, also if no member responds. */
  private static long seenRevision(Situation situation) {
    // A forced promotion skips as many revisions as a restore, and the status does not say whether
    // it was forced.
    long promoted =
        situation.status().standby() == null ? 0 : situation.status().standby().promotedRevision();
    return LongStream.concat(
            LongStream.of(
                situation.status().memory().revisionFloor(),
                promoted == 0 ? 0 : promoted + REVISION_BUMP),
            situation.members().stream()
                .flatMap(member -> member.answer().stream())
                .mapToLong(MemberAnswer::revision))
        .max()
        .orElse(0);
  }

  private static long target(Situation situation, KvorumOperationSpec.RestoreInPlace request) {
    return request.revision() != null
        ? request.revision()
        : DeltaIndex.find(request.backupRef(), situation.observation().backups().all())
            .map(Chains::revision)
            .orElse(0L);
  }

  private static Places.Found find(
      Situation situation, KvorumOperationSpec.RestoreInPlace request, long seen) {
    long bump = REVISION_BUMP + Math.max(0, seen - target(situation, request));
    return Places.of(
        request.backupRef(),
        Optional.ofNullable(request.revision()),
        Optional.empty(),
        situation.observation().backups().all(),
        bump,
        true);
  }

  @Override
  public void advance(Situation situation, CurrentAction action, Draft draft) {
    draft.current(action);
    KvorumOperation operation =
        situation
            .operationOf(action)
            .filter(found -> found.getSpec().restoreInPlace() != null)
            .orElse(null);
    if (action.step().equals(DISCARD)) {
      discard(situation, action, Optional.ofNullable(operation), draft);
      return;
    }
    Optional<String> failure =
        operation == null
            ? Optional.of("its operation was deleted")
            : failure(situation, action, operation);
    if (action.step().equals(UNDO) || failure.isPresent()) {
      undo(
          situation,
          action,
          action.step().equals(UNDO) ? action.reason() : failure.orElseThrow(),
          draft);
      return;
    }
    MemberView member = situation.member(action.member()).orElse(null);
    if (member == null) {
      create(situation, action, draft);
      return;
    }
    switch (action.step()) {
      case CREATE ->
          fill(situation, Steps.to(action, FILL, situation.at()), member, operation, draft);
      case FILL -> fill(situation, action, member, operation, draft);
      case BACKUP -> backUp(situation, action, member, operation, draft);
      case STOP -> stop(situation, action, member, draft);
      case START -> start(situation, action, member, draft);
      case FILL_AND_START -> {
        if (member.pod().isPresent()) {
          start(situation, action, member, draft);
        } else {
          fill(situation, Steps.to(action, FILL, situation.at()), member, operation, draft);
        }
      }
      default ->
          undo(situation, action, "this operator does not know the step " + action.step(), draft);
    }
  }

  /** Returns why the restore must be undone. */
  private static Optional<String> failure(
      Situation situation, CurrentAction action, KvorumOperation operation) {
    Optional<MemberView> member = situation.member(action.member());
    Optional<PodState> pod = member.flatMap(MemberView::pod);
    String waiting =
        pod.map(PodState::waitingReason)
            .filter(reason -> !reason.isEmpty())
            .map(reason -> ": " + reason)
            .orElse("");
    if (isLate(
        situation, action, member, Duration.ofSeconds(operation.getSpec().deadlineSeconds()))) {
      return Optional.of(
          "the step " + action.step() + " was not done before the deadline" + waiting);
    }
    boolean created = !action.step().equals(CREATE) && !action.member().isEmpty();
    if (created && member.filter(found -> !found.volumeLost()).isEmpty()) {
      return Optional.of("the new member's volume is gone");
    }
    if (member.filter(MemberView::unreachable).isPresent()) {
      return Optional.of("the node of the new member " + action.member() + " is unreachable");
    }
    if (pod.filter(
            found ->
                PERMANENT.contains(found.waitingWord())
                    || (!found.ready() && found.restarts() >= ATTEMPTS))
        .isPresent()) {
      return Optional.of("the pod of the new member " + action.member() + " has failed" + waiting);
    }
    boolean refused =
        action.attempt() >= ATTEMPTS
            && !action.outcome().isEmpty()
            && !action.outcome().equals(CurrentAction.DONE);
    if (refused && !action.step().equals(BACKUP)) {
      return Optional.of(action.outcome());
    }
    return isPreparing(action) || action.step().equals(STOP)
        ? stopRefusal(situation, action.member())
        : Optional.empty();
  }

  /**
   * An operator that was paused or stopped must not go on with a restore that its user has given
   * up.
   */
  private static boolean isLate(
      Situation situation, CurrentAction action, Optional<MemberView> member, Duration deadline) {
    boolean completedLongAgo =
        action.step().equals(FILL)
            && member
                .flatMap(MemberView::pod)
                .filter(PodState::restored)
                .flatMap(PodState::lastTermination)
                .filter(ended ->
                    ended.finishedAt().isAfter(Instant.EPOCH)
                        && ended.finishedAt().plus(deadline).isBefore(situation.at()))
                .isPresent();
    Duration stalled =
        member
            .filter(_ -> List.of(FILL, START, FILL_AND_START).contains(action.step()))
            .map(working -> MemberProgress.stalledFor(situation, working, action.stepSince()))
            .orElse(situation.since(action.stepSince()));
    return completedLongAgo || stalled.compareTo(deadline) > 0;
  }

  private static void create(Situation situation, CurrentAction written, Draft draft) {
    // Releases before 0.8.0 began with the stop, and named the member afterwards.
    CurrentAction action =
        written.member().isEmpty()
            ? Steps.about(written, newName(situation, draft), CREATE, situation.at())
            : written;
    // With another token, no member of the old cluster can join the new one.
    String token =
        situation.cluster().getMetadata().getName()
            + "-"
            + action.operation()
            + "-"
            + action.startedAt();
    show("creating the member " + action.member() + " and its PVC", draft);
    issue(
        action,
        new Action.CreateMember(
            action.member(), Names.ordinalOf(action.member()), JoinMode.RESTORE_SEED, token),
        draft);
    draft.event(
        EventReason.MEMBER_CREATED,
        action.member(),
        "member " + action.member() + " was created for the restore");
  }

  private static void fill(
      Situation situation,
      CurrentAction action,
      MemberView member,
      KvorumOperation operation,
      Draft draft) {
    show(
        "reading the backup onto the PVC of " + member.name() + ", before any member is stopped",
        draft);
    draft.current(action);
    PodState pod = member.pod().orElse(null);
    if (pod == null) {
      Places.Found found =
          find(
              situation,
              operation.getSpec().restoreInPlace(),
              ActionParameters.of(action, Restore.class).seenRevision());
      if (found.restore().isEmpty()) {
        undo(situation, action, found.problem(), draft);
      } else {
        draft.phase(member.name(), KvorumMemberStatus.Phase.STARTING);
        issue(action, startPod(member, found.restore()), draft);
      }
    } else if (pod.restored()) {
      warnOfUncertainTime(member, draft);
      backUp(situation, Steps.to(action, BACKUP, situation.at()), member, operation, draft);
    } else if (pod.unschedulable()) {
      boolean spare = situation.healthyVoters().size() > Situation.quorum(situation.voterCount());
      draft.explain(
          spare
              ? "if no node has room, delete the pod of a follower, which is not created again"
                  + " meanwhile"
              : "if no node has room, add one, unless the quorum is lost for good; then delete any"
                  + " old pod");
    }
  }

  private static void backUp(
      Situation situation,
      CurrentAction action,
      MemberView member,
      KvorumOperation operation,
      Draft draft) {
    draft.current(action);
    // The pod may hold the only attachment of the backups' PVC.
    if (member.pod().isPresent()) {
      show("the PVC of " + member.name() + " is filled", draft);
      delete(action, member.pod().get(), draft);
      return;
    }
    Optional<String> saved =
        ClosingBackup.advance(
            situation, action, Duration.ofSeconds(operation.getSpec().deadlineSeconds()), draft);
    if (saved.isEmpty()) {
      return;
    }
    long seen = ActionParameters.of(action, Restore.class).seenRevision();
    long floor = Math.max(seen, target(situation, operation.getSpec().restoreInPlace()));
    if (seenRevision(situation) >= floor + REVISION_BUMP / 2) {
      draft.current(
          undoing(
              situation,
              action,
              "the members' revision has come too close to the restored one; request the restore"
                  + " again"));
      return;
    }
    show("stopping the old members", draft);
    draft.event(
        EventReason.RESTORING,
        "",
        "the backup has been read, and all members are stopped; " + saved.get());
    draft.current(
        new Restore(keptMember(situation), seen).into(Steps.to(action, STOP, situation.at())));
  }

  private static void stop(
      Situation situation, CurrentAction action, MemberView member, Draft draft) {
    List<PodState> left =
        situation.observation().pods().stream()
            .filter(pod ->
                !pod.terminating()
                    || situation.member(pod.member()).filter(MemberView::unreachable).isEmpty())
            .toList();
    if (left.isEmpty()) {
      start(situation, Steps.to(action, START, situation.at()), member, draft);
      return;
    }
    show(
        "waiting until these pods have stopped: "
            + left.stream().map(PodState::member).sorted().collect(Collectors.joining(", ")),
        draft);
    left.stream()
        .filter(pod -> !pod.terminating())
        .findFirst()
        .ifPresent(pod -> delete(action, pod, draft));
  }

  private static void start(
      Situation situation, CurrentAction action, MemberView member, Draft draft) {
    show("waiting until " + member.name() + " leads the restored cluster", draft);
    draft.current(action);
    Optional<MemberAnswer> answer =
        RecoverQuorum.alone(situation, member)
            .filter(found -> found.clusterId() != situation.clusterId());
    if (answer.isPresent()) {
      draft.latch(answer.get().clusterId());
      draft.memory().clusterToken(member.spec().clusterToken());
      draft.memory().revisionFloor(answer.get().revision());
      draft.phase(member.name(), KvorumMemberStatus.Phase.VOTING);
      draft.event(
          EventReason.RESTORED,
          member.name(),
          member.name() + " leads at revision " + answer.get().revision());
      draft.current(Steps.to(action, DISCARD, situation.at()));
    } else if (MemberProgress.stalledFor(situation, member, action.stepSince())
            .compareTo(START_PATIENCE)
        > 0) {
      undo(
          situation,
          action,
          member.name()
              + " did not serve the restored data in time: "
              + MemberDiagnosis.of(situation, member),
          draft);
    } else if (member.pod().isEmpty()) {
      issue(action, startPod(member, Optional.empty()), draft);
    }
  }

  /** Emits an Event if the pod's restore to a time may be incomplete. */
  public static void warnOfUncertainTime(MemberView restored, Draft draft) {
    restored
        .pod()
        .map(PodState::restoreWarning)
        .filter(warning -> !warning.isEmpty())
        .ifPresent(
            warning -> draft.event(EventReason.RESTORE_TIME_UNCERTAIN, restored.name(), warning));
  }

  /** In this mode, a member without the restored data does not begin an empty cluster. */
  private static Action.StartPod startPod(MemberView member, Optional<SeedRestore> restore) {
    return new Action.StartPod(
        member.name(),
        List.of(member.name() + "=" + member.spec().peerURL()),
        member.spec().clusterToken(),
        StartMode.EXISTING,
        restore);
  }

  private static void discard(
      Situation situation, CurrentAction action, Optional<KvorumOperation> operation, Draft draft) {
    if (situation.facts().usersOutdated()
        && situation.authAsWanted()
        && situation.since(action.stepSince()).compareTo(USERS_PATIENCE) < 0) {
      show("removing the users and passwords that were revoked after the backup", draft);
      draft.requeue(Draft.PROMPT);
      return;
    }
    show("deleting the old members", draft);
    boolean awaitsClients =
        situation
            .member(action.member())
            .filter(member -> member.podReady() && !member.pod().orElseThrow().servesClients())
            .isPresent();
    if (awaitsClients && situation.authAsWanted()) {
      if (situation.facts().usersOutdated()) {
        draft.event(
            EventReason.RESTORING,
            action.member(),
            "clients reach the restored data before all users are up to date, so credentials that"
                + " were revoked after the backup may still work; the operator keeps trying, and"
                + " its log and the KvorumUsers' conditions say what fails");
      }
      draft.act(new Action.ServeClients(action.member(), true));
      return;
    }
    String kept = ActionParameters.of(action, Restore.class).keptMember();
    MemberView other =
        situation.members().stream()
            .filter(member -> !member.name().equals(action.member()))
            .findFirst()
            .orElse(null);
    if (other != null) {
      draft.phase(other.name(), KvorumMemberStatus.Phase.REMOVING);
      issue(
          action,
          new Action.ReleaseMember(
              other.name(), other.name().equals(kept) || other.mayHoldOtherData()),
          draft);
      return;
    }
    draft.memory().recovered(action.operation());
    draft.memory().quorumLostSince("");
    operation.ifPresent(done ->
        Aftermath.begin(
            situation,
            done,
            draft,
            "restored from KvorumBackup "
                + done.getSpec().restoreInPlace().backupRef()
                + " as "
                + action.member()
                + (kept.isEmpty() ? "" : ", the volume of " + kept + " is kept")));
    draft.succeeded();
  }

  private static CurrentAction undoing(Situation situation, CurrentAction action, String why) {
    return action.step().equals(UNDO)
        ? action
        : CurrentActionBuilder.builder(Steps.to(action, UNDO, situation.at()))
            .reason(Text.bytes(why, 256))
            .build();
  }

  /**
   * Fails the operation at once, and deletes the new member. The rules for a lost quorum then start
   * the old ones.
   */
  private static void undo(Situation situation, CurrentAction failed, String why, Draft draft) {
    CurrentAction action = undoing(situation, failed, why);
    show("it is undone, because " + action.reason(), draft);
    draft.current(action);
    String message = why + "; the cluster keeps its data";
    Optional<KvorumOperation> operation =
        situation.operationOf(action).filter(found -> found.getSpec().restoreInPlace() != null);
    if (operation.isPresent()) {
      draft.operation(operation.get(), Phase.FAILED, UNDO, message);
    } else if (!failed.step().equals(UNDO)) {
      draft.event(EventReason.OPERATION_FAILED, "", "the restore is undone, because " + message);
    }
    MemberView member = situation.member(action.member()).orElse(null);
    if (member == null) {
      draft.failed();
    } else if (member
        .pod()
        .filter(pod -> !pod.terminating() || !member.unreachable())
        .isPresent()) {
      delete(action, member.pod().get(), draft);
    } else {
      draft.phase(member.name(), KvorumMemberStatus.Phase.REMOVING);
      issue(action, new Action.ReleaseMember(member.name(), false), draft);
    }
  }

  private static void delete(CurrentAction action, PodState pod, Draft draft) {
    if (!pod.terminating()) {
      issue(action, new Action.DeletePod(pod.member(), pod.uid(), "Restore"), draft);
    }
  }

  private static void issue(CurrentAction action, Action next, Draft draft) {
    draft.current(Steps.issue(action));
    draft.act(next);
  }

  private static void show(String doing, Draft draft) {
    draft.progress(Reason.RESTORING, "restore: " + doing);
  }
}
