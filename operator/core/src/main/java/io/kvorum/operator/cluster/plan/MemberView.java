package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.shared.store.StoreState.ListedMember;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.Optional;

/**
 * One member object with all that belongs to it.
 *
 * @param node that its pod runs on
 * @param answer of this pass, not older than {@link Situation#FRESH}
 * @param listed its entry in the member list
 * @param corrupt the CORRUPT alarm is raised for it
 */
public record MemberView(
    KvorumMember object, Optional<PodState> pod, Optional<ClaimState> claim, Optional<NodeState> node, Optional<MemberAnswer> answer,
    Optional<ListedMember> listed, boolean corrupt) {

  /** Its name. */
  public String name() {
    return object.getSpec().memberName();
  }

  /** Its identity. */
  public KvorumMemberSpec spec() {
    return object.getSpec();
  }

  /** What was last written of it. */
  public KvorumMemberStatus status() {
    return object.getStatus() == null ? KvorumMemberStatus.EMPTY : object.getStatus();
  }

  /** Returns a condition of its stored status. */
  public Optional<Condition> condition(String type) {
    return status().conditions().stream().filter(found -> found.type().equals(type)).findFirst();
  }

  /** Its id in the cluster, 0 before the cluster has accepted it. */
  public long id() {
    return listed.map(ListedMember::id).orElseGet(() -> Api.id(status().memberID()));
  }

  /** It votes, as the member list says, and without a list as was last known. */
  public boolean voter(boolean listKnown) {
    return listKnown
        ? listed.isPresent() && !listed.get().learner()
        : status().role() == KvorumMemberStatus.Role.VOTER || status().role() == KvorumMemberStatus.Role.LEADER;
  }

  /** The user asked for its replacement by deleting its object. */
  public boolean deletedByUser() {
    return object.getMetadata().getDeletionTimestamp() != null;
  }

  /** It was started at least once, so its volume may hold data. This is known without a status. */
  public boolean hasRun() {
    return !spec().initialPeers().isEmpty();
  }

  /** Its volume is gone, or its PVC is being deleted and no pod can run on it any more. */
  public boolean volumeLost() {
    return claim.isEmpty() || claim.get().lost() || (claim.get().terminating() && pod.filter(found -> !found.ended()).isEmpty());
  }

  /** Whether it still has its volume, although the PVC or the PV is being deleted. */
  public boolean volumeDeleting() {
    return !volumeLost() && (claim.get().terminating() || claim.get().volumeTerminating());
  }

  /**
   * Whether deleting its pod would take its data out of reach. A deleted PVC vanishes with the pod. A deleted PV stays while it is bound, but a CSI driver
   * may not attach it again, which matters only for a member that serves.
   */
  public boolean podHoldsVolume() {
    return pod.isPresent() && claim.filter(found -> !found.lost() && (found.terminating() || (found.volumeTerminating() && podReady()))).isPresent();
  }

  /** Returns this member with a newer state of its claim. */
  public MemberView withClaim(ClaimState newer) {
    return new MemberView(object, pod, Optional.of(newer), node, answer, listed, corrupt);
  }

  /** It does not start, and says that its data is damaged. */
  public boolean damaged() {
    return !podReady() && answer.isEmpty() && (dataVerdict() == DataVerdict.DAMAGED || dataVerdict() == DataVerdict.DIVERGED);
  }

  /** What it has said about its data since it last served. */
  public DataVerdict dataVerdict() {
    return DataVerdict.of(this);
  }

  /** Whether it has stopped because of files that may be intact, and waits for a person. */
  public boolean refusesData() {
    return answer.isEmpty() && !volumeLost() && dataVerdict() == DataVerdict.REFUSED;
  }

  /** Whether its volume must outlive it, whatever the retention policy says. Failing learners would leave one volume after another. */
  public boolean mayHoldOtherData() {
    return dataVerdict().keepsVolume() || (voter(listed.isPresent()) && !volumeLost() && DataVerdict.isHidden(this));
  }

  /** Its volume is of another storage class than the specification names. */
  public boolean otherStorageClass() {
    return claim.isPresent() && claim.get().otherStorageClass();
  }

  /** Its pod runs, is not on its way out, and says that it serves. */
  public boolean podReady() {
    return pod.isPresent() && pod.get().ready() && !pod.get().terminating();
  }

  /** Its pod is on a node that exists and does not report: the process may still run there. */
  public boolean unreachable() {
    return pod.isPresent() && node.isPresent() && node.get().present() && !node.get().ready();
  }

  /** Evidence that something is wrong with it. No answer is no evidence. */
  public boolean broken() {
    return volumeLost() || corrupt || !podReady() || (answer.isPresent() && !answer.get().ready());
  }

  /** The zone of its node, empty when unknown. */
  public String zone() {
    return node.map(NodeState::zone).orElse("");
  }
}
