package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.cluster.guard.PodStopCheck;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.store.StoreState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Carries out one action through the runtime and the store. Nothing here decides: an action is carried out as it is, finds what an interrupted attempt has
 * done already, and waits for no effect, which a later observation shows.
 */
public final class Executor {
  private final ClusterRuntime runtime;
  private final StoreAdmin store;

  public Executor(ClusterRuntime runtime, StoreAdmin store) {
    this.runtime = runtime;
    this.store = store;
  }

  /**
   * Does it.
   *
   * @param seen the observation that the action was planned from
   * @throws StoreException when the store did not do its part
   */
  public void execute(Action action, Observation seen) throws StoreException {
    switch (action) {
      case Action.CreateMember create -> runtime.createMember(create);
      case Action.AdoptMember adopt -> runtime.adoptMember(adopt);
      case Action.OrphanMembers orphan -> runtime.orphanMembers();
      case Action.AddLearner add -> store.addLearner(voters(seen, ""), add.peerUrl());
      case Action.StartPod start -> runtime.startPod(start);
      case Action.Promote promote -> store.promote(voters(seen, promote.member()), promote.memberId());
      case Action.TransferLeader transfer -> store.moveLeader(endpoint(transfer.from()), transfer.toId());
      case Action.ServeClients serve -> runtime.serveClients(serve.member(), serve.serve());
      case Action.RemoveMember remove -> remove(remove, seen);
      case Action.DeletePod delete -> deletePod(delete, seen);
      case Action.ReleaseMember release -> runtime.releaseMember(release.member(), release.keepClaim());
      case Action.Reload reload -> store.reload(endpoint(reload.member()));
      case Action.Compact compact -> store.compact(voters(seen, ""), compact.revision());
      case Action.Defragment defragment -> store.defragment(endpoint(defragment.member()), run(seen));
      case Action.DisarmAlarm disarm ->
          store.disarm(voters(seen, ""), new StoreState.ActiveAlarm(disarm.memberId(), StoreState.ActiveAlarm.Kind.valueOf(disarm.alarm())));
      case Action.GrowClaim grow -> runtime.growClaim(grow.member(), grow.bytes());
      case Action.EnableAuth enable -> store.enableAuth(voters(seen, ""), runtime.rootPassword());
      case Action.DisableAuth disable -> store.disableAuth(voters(seen, ""));
      case Action.ChangeQuotas quotas -> store.changeQuotas(voters(seen, ""), quotas.changes());
      case Action.PromoteStandby promote -> store.promoteStandby(voters(seen, ""), promote.request(), promote.force(), promote.skipLeaseCheck());
      case Action.FollowSource follow -> store.followSource(voters(seen, ""), follow.request(), follow.acceptSource());
      case Action.CompareData compare ->
          store.compareData(compare.members().stream().map(this::find).flatMap(Optional::stream).toList(), compare.revision());
      case Action.RotateCertificates rotate -> runtime.rotateCertificates(rotate.phase());
      case Action.CopyClaim copy -> runtime.copyClaim(copy.member());
      case Action.InspectData inspect -> runtime.inspectData(inspect.member());
      case Action.CreateBackup create -> runtime.createBackup(create.backup());
      case Action.DeleteBackup delete -> runtime.deleteBackup(delete.backup());
      case Action.VerifyBackup verify -> runtime.verifyBackup(verify.backup(), verify.request());
      case Action.FinishDeletion finish -> runtime.finishDeletion();
    }
  }

  /** The first step of a procedure is planned before it is in the status, and at the time that becomes its start. */
  private static String run(Observation seen) {
    return new Situation(seen).currentAction().map(CurrentAction::startedAt).orElse(Api.time(seen.at()));
  }

  /** The plan may rest on a cached PVC, and the deletion of a pod cannot be taken back. */
  private void deletePod(Action.DeletePod delete, Observation seen) {
    Situation situation = new Situation(seen);
    Optional<String> refusal = situation.member(delete.member())
        .flatMap(member -> runtime.currentClaim(member.name()).map(member::withClaim))
        .flatMap(member -> PodStopCheck.refusal(situation, member));
    if (refusal.isPresent()) {
      throw new RefusedException(new Refusal("Pod " + delete.member(), false, EventReason.VOLUME_DELETING, refusal.get(), true));
    }
    runtime.deletePod(delete.member(), delete.uid());
  }

  private void remove(Action.RemoveMember remove, Observation seen) throws StoreException {
    List<Endpoint> others = voters(seen, remove.member());
    // An alarm of a member that is gone could never be disarmed by its own recovery.
    for (StoreState.ActiveAlarm alarm : seen.store().alarms()) {
      if (alarm.memberId() == remove.memberId()) {
        store.disarm(others, alarm);
      }
    }
    store.removeMember(others, remove.memberId());
  }

  /** The voters that answered, the leader first, without one of them. */
  private List<Endpoint> voters(Observation seen, String without) {
    return seen.store().answers().stream()
        .filter(answer -> !answer.learner() && !answer.member().equals(without))
        .sorted(Comparator.comparing(answer -> answer.memberId() != answer.leaderId()))
        .map(answer -> find(answer.member()))
        .flatMap(Optional::stream)
        .toList();
  }

  private Endpoint endpoint(String member) throws StoreException {
    return find(member).orElseThrow(() -> new StoreException(StoreException.Reason.UNAVAILABLE, "member " + member + " has no address"));
  }

  private Optional<Endpoint> find(String member) {
    return runtime.endpoints().stream().filter(endpoint -> endpoint.member().equals(member)).findFirst();
  }
}
