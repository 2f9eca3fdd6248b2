package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.cluster.observe.Inventory;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.store.StoreState;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the members of one cluster run on: Kubernetes, or the processes and folders of one machine. The planner and the executors know nothing below this
 * interface. Every method is idempotent, does one bounded thing, never waits for its effect, and shows the effect in a later {@link #surroundings()}.
 */
public interface ClusterRuntime {

  /** All of an observation but the store's own answers, read now. */
  Observation surroundings();

  /** The same from caches, if they show no change since {@link #surroundings}. They may be stale, so nothing may be written or done on this basis. */
  default Optional<Observation> unchangedSurroundings() {
    return Optional.empty();
  }

  /** The store's answers with what only the runtime can tell put in: a member's own configuration hash that is as it should be becomes the template's. */
  StoreState recognise(StoreState answers);

  /** The record of the last revision that served. In a runtime without one, every new process gets the wanted spec. */
  default Optional<RevisionStore> revisions() {
    return Optional.empty();
  }

  /** Where each member is reached, whether it runs or not. */
  List<StoreAdmin.Endpoint> endpoints();

  /** The URL of each member's metrics port by its name, or that of the inspection which runs in its place. */
  default Map<String, String> metricsUrls() {
    return Map.of();
  }

  /** Why inspections could not run, by member name. */
  default Map<String, String> inspectionProblems() {
    return Map.of();
  }

  /** The peer URL that a member of this name has or will have. */
  String peerUrl(String member);

  /** Applies what is never disruptive: Services, config, secrets and certificates, disruption budget, growing claims. */
  void applyBase(Observation observation);

  /** Returns the state of the certificates, including what {@link #applyBase} has just changed. */
  Certificates certificates();

  /** Writes the cluster's status when it differs from the stored one and returns what is stored then; a concurrent change makes it fail and ends the pass. */
  KvorumCluster writeStatus(KvorumCluster cluster);

  /** Makes a member object with its finalizer, and its claim. */
  void createMember(Action.CreateMember action);

  /** Creates the object of a member that has run before. Only a runtime with an {@link Inventory} is asked to. */
  default void adoptMember(Action.AdoptMember action) {
    throw new UnsupportedOperationException("this runtime cannot adopt " + action.member());
  }

  /** Lets a deleted cluster go and leaves its members running. Only a runtime with an {@link Inventory} is asked to. */
  default void orphanMembers() {
    throw new UnsupportedOperationException("this runtime has no orphan deletion");
  }

  /** Writes a member object's status when it differs from the stored one. */
  void writeMember(KvorumMember member);

  /** Returns who has requested the operation, or an empty name if this runtime cannot vouch for one. */
  default String requester(KvorumOperation operation) {
    return "";
  }

  /** Writes an operation's status when it differs from the stored one. */
  void writeOperation(KvorumOperation operation);

  /** Makes the member's pod from the revision that it may run, on its claim. */
  void startPod(Action.StartPod action);

  /** Reads the member's claim again, past any cache. It is empty if there is none, or if this runtime's claims cannot be deleted under a pod. */
  default Optional<Observation.ClaimState> currentClaim(String member) {
    return Optional.empty();
  }

  /** Creates the successor in a dry run, and returns why that fails. */
  default Optional<String> rejection(Successor successor) {
    return Optional.empty();
  }

  /** Deletes the pod that has this uid. */
  void deletePod(String member, String uid);

  /** Puts the pod behind the client Service, or takes it away. */
  void serveClients(String member, boolean serve);

  /** Sets a claim's request. */
  void growClaim(String member, long bytes);

  /** Deletes or keeps the claim, then releases and deletes the member object. */
  void releaseMember(String member, boolean keepClaim);

  /** Reads a member's data directory without changing it, while no pod uses it. */
  void inspectData(String member);

  /** Keeps a copy of a member's data under a name of its own, while no pod uses it. */
  void copyClaim(String member);

  /** Makes a KvorumBackup; one of that name is what was wanted. */
  void createBackup(BackupAction.CreateBackup backup);

  /** Deletes a KvorumBackup. */
  void deleteBackup(BackupAction.DeleteBackup backup);

  /** Asks for a verification of a KvorumBackup under a name. */
  void verifyBackup(String backup, String request);

  /** Starts a rotation of certificates with this phase. */
  void rotateCertificates(Authority.Phase phase);

  /** The password of root from the secret, made when absent. */
  String rootPassword();

  /** Root's password as its Secret has it, while the store is not known to have taken it. */
  default Optional<String> unprovenRootPassword() {
    return Optional.empty();
  }

  /** The store has this password for root now. */
  default void rootPasswordTaken(String password) {}

  /** What is wanted and could not be written, as of now. */
  default List<Refusal> refusals() {
    return List.of();
  }

  /** Keeps it among the {@link #refusals}. */
  default void refused(Refusal refusal) {}

  /** As {@link #publish}, but once for as long as Events are kept, however often it is asked. */
  default void publishOnce(PlannedEvent event) {
    publish(event);
  }

  /** Deletes what a deleted cluster still owns and releases its finalizer. */
  void finishDeletion();

  /** Tells the user that something happened: an Event on Kubernetes, a log line on a laptop. */
  void publish(PlannedEvent event);
}
