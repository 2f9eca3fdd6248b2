package io.kvorum.operator.cluster.observe;

import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.shared.certificates.Authority.Phase;
import io.kvorum.operator.shared.objects.RestoreSources;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.store.StoreState;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * All that one pass decides from: read once, never changed. The planner is a function of this record alone; its clock is {@link #at}.
 *
 * @param at the moment of the observation
 * @param cluster the wanted cluster with the status that was last written
 * @param members the member objects of this cluster
 * @param pods the pods (or processes) that exist, running or not
 * @param claims the volume claims (or folders) that exist
 * @param nodes the nodes that the pods run on, and those that could take one
 * @param operations the unfinished operations of this cluster, oldest first
 * @param data what inspections of data directories found, since quorum was lost
 * @param backups the backups and schedules of the namespace
 * @param store what the store said
 * @param facts what else rungs need to know of the surroundings
 * @param inventory what is known about existing data without the status
 * @param work the progress of members that do not serve
 * @param placement where the members could run
 * @param trial the change of the spec with which no member has served yet
 */
public record Observation(
    Instant at, KvorumCluster cluster, List<KvorumMember> members, List<PodState> pods, List<ClaimState> claims, List<NodeState> nodes,
    List<KvorumOperation> operations, List<DataReport> data, Backups backups, StoreState store, Facts facts, Inventory inventory, LongWork work,
    Placement placement, Optional<Trial> trial) {

  public Observation {
    members = List.copyOf(members);
    pods = List.copyOf(pods);
    claims = List.copyOf(claims);
    nodes = List.copyOf(nodes);
    operations = List.copyOf(operations);
    data = List.copyOf(data);
  }

  /** Without long work. */
  public Observation(
      Instant at, KvorumCluster cluster, List<KvorumMember> members, List<PodState> pods, List<ClaimState> claims, List<NodeState> nodes,
      List<KvorumOperation> operations, List<DataReport> data, Backups backups, StoreState store, Facts facts, Inventory inventory) {
    this(at, cluster, members, pods, claims, nodes, operations, data, backups, store, facts, inventory, LongWork.NONE, Placement.NONE, Optional.empty());
  }

  public Observation withWork(LongWork other) {
    return new Observation(at, cluster, members, pods, claims, nodes, operations, data, backups, store, facts, inventory, other, placement, trial);
  }

  public Observation withPlacement(Placement other) {
    return new Observation(at, cluster, members, pods, claims, nodes, operations, data, backups, store, facts, inventory, work, other, trial);
  }

  public Observation withTrial(Optional<Trial> other) {
    return new Observation(at, cluster, members, pods, claims, nodes, operations, data, backups, store, facts, inventory, work, placement, other);
  }

  /** Of a runtime without an inventory. */
  public Observation(
      Instant at, KvorumCluster cluster, List<KvorumMember> members, List<PodState> pods, List<ClaimState> claims, List<NodeState> nodes,
      List<KvorumOperation> operations, List<DataReport> data, Backups backups, StoreState store, Facts facts) {
    this(at, cluster, members, pods, claims, nodes, operations, data, backups, store, facts, Inventory.NONE);
  }

  public Observation withCertificates(Certificates certificates) {
    Facts changed = new Facts(
        facts.templateHash, facts.templateByUser, facts.configHash, facts.configPublished, facts.missingSecrets, certificates, facts.holdsLease,
        facts.fleetRollouts, facts.namespaceEnds, facts.workloadProblems, facts.turn, facts.storageClassMissing, facts.credentials, facts.podRejection,
        facts.usersOutdated);
    return new Observation(at, cluster, members, pods, claims, nodes, operations, data, backups, store, changed, inventory, work, placement, trial);
  }

  /**
   * A member's pod, or its process in the local runtime.
   *
   * @param member name of the member; the pod carries the same name
   * @param uid tells this pod from any earlier one of the same name
   * @param templateHash hash of the template it was made from
   * @param version Kvorum version of its image
   * @param ready the readiness probe's verdict
   * @param started all containers run
   * @param terminating deletion was asked for and it is still there
   * @param node node name, empty when not scheduled
   * @param waitingReason why it does not run, for people; empty when it runs
   * @param restarts how often the container was restarted
   * @param servesClients it carries the label that puts it behind the client Service
   * @param ended it was evicted, was refused by its node or has finished, and never runs again
   * @param waitingWord why it does not run, in one word for programs, e.g. ImagePullBackOff
   * @param lastTermination how the member's container last ended in this pod; empty if it never did
   * @param memoryLimitBytes memory limit of the member's container, 0 for none
   * @param restoreWarning why the restore to a time in this pod may be incomplete, or empty
   */
  public record PodState(
      String member, String uid, Instant createdAt, String templateHash, String version, boolean ready, boolean started, boolean terminating,
      String node, String waitingReason, int restarts, boolean servesClients, boolean ended, String waitingWord, Optional<Termination> lastTermination,
      long memoryLimitBytes, String restoreWarning) {
    public static final List<String> IMAGE_FAULTS = List.of("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull");

    /** The waiting word of a pod that has filled its volume from a backup. It has completed without starting the member. */
    public static final String RESTORED = "Restored";

    /** The waiting word of a pod whose last attempt to read the backup has failed. */
    public static final String RESTORE_FAILED = "RestoreFailed";

    public boolean restored() {
      return waitingWord.equals(RESTORED);
    }

    public boolean unschedulable() {
      return waitingWord.equals("Unschedulable");
    }

    /** Whether something keeps it from running. A pod that is merely starting does not fail. */
    public boolean failing() {
      return !ready && (restarts > 0 || !waitingReason.matches("(?s)|(Pending|ContainerCreating|PodInitializing)\\b.*"));
    }

    public boolean lacksImage() {
      return IMAGE_FAULTS.contains(waitingWord);
    }

    /** Of one whose container never ended. */
    public PodState(
        String member, String uid, Instant createdAt, String templateHash, String version, boolean ready, boolean started, boolean terminating,
        String node, String waitingReason, int restarts, boolean servesClients, boolean ended, String waitingWord) {
      this(
          member, uid, createdAt, templateHash, version, ready, started, terminating, node, waitingReason, restarts, servesClients, ended, waitingWord,
          Optional.empty(), 0, "");
    }

    /** Of one whose reason is one word. */
    public PodState(
        String member, String uid, Instant createdAt, String templateHash, String version, boolean ready, boolean started, boolean terminating,
        String node, String waitingReason, int restarts, boolean servesClients, boolean ended) {
      this(
          member, uid, createdAt, templateHash, version, ready, started, terminating, node, waitingReason, restarts, servesClients, ended, waitingReason);
    }

    /** Of one that runs, or will. */
    public PodState(
        String member, String uid, Instant createdAt, String templateHash, String version, boolean ready, boolean started, boolean terminating,
        String node, String waitingReason, int restarts, boolean servesClients) {
      this(member, uid, createdAt, templateHash, version, ready, started, terminating, node, waitingReason, restarts, servesClients, false);
    }
  }

  /**
   * How a member's container ended: its current state if that is terminated, or else its last state.
   *
   * @param reason the kubelet's, e.g. OOMKilled or Error
   * @param message as the kubelet has it, at most 4 KiB, with line breaks and tabs; or empty
   * @param finishedAt the epoch if the kubelet does not know
   */
  public record Termination(String reason, int exitCode, String message, Instant finishedAt) {}

  /**
   * A member's volume claim.
   *
   * @param member empty for a claim that was kept when its member was removed
   * @param requestedBytes size that the claim asks for
   * @param actualBytes size that the volume has, 0 when not bound
   * @param lost the volume is gone (phase Lost) though the claim exists
   * @param fileSystemResizePending the volume has grown, and its file system does not follow while its pod runs
   * @param copied a finished copy of its data is kept
   * @param resizeProblem why it does not grow as it was asked to; empty when nothing speaks against it
   * @param otherStorageClass the specification names another storage class than the claim has and was asked for with
   * @param volumeTerminating the PV behind the claim is being deleted
   */
  public record ClaimState(
      String member, String name, String uid, boolean bound, boolean lost, boolean terminating, long requestedBytes, long actualBytes,
      boolean fileSystemResizePending, boolean copied, Optional<ResizeProblem> resizeProblem, boolean otherStorageClass, boolean volumeTerminating) {
    /** Of a claim whose PV is not being deleted. */
    public ClaimState(
        String member, String name, String uid, boolean bound, boolean lost, boolean terminating, long requestedBytes, long actualBytes,
        boolean fileSystemResizePending, boolean copied, Optional<ResizeProblem> resizeProblem, boolean otherStorageClass) {
      this(member, name, uid, bound, lost, terminating, requestedBytes, actualBytes, fileSystemResizePending, copied, resizeProblem, otherStorageClass, false);
    }

    /** Returns this claim with what is known about the deletion of its PV. */
    public ClaimState withVolumeTerminating(boolean deleted) {
      return new ClaimState(
          member, name, uid, bound, lost, terminating, requestedBytes, actualBytes, fileSystemResizePending, copied, resizeProblem, otherStorageClass, deleted);
    }

    /** Of a claim that grows when asked to. */
    public ClaimState(
        String member, String name, String uid, boolean bound, boolean lost, boolean terminating, long requestedBytes, long actualBytes,
        boolean fileSystemResizePending, boolean copied) {
      this(member, name, uid, bound, lost, terminating, requestedBytes, actualBytes, fileSystemResizePending, copied, Optional.empty(), false);
    }
  }

  /**
   * Why a volume does not grow.
   *
   * @param message for people
   * @param at when it was last tried in vain
   */
  public record ResizeProblem(String message, Instant at, Kind kind) {
    /** Who stands in the way. */
    public enum Kind {
      /** The API server has not accepted the request. */
      REFUSED,
      /** The CSI driver has failed, and the resizer will ask it again. */
      RETRIED,
      /** The driver has ruled the size out, or the kubelet has failed. */
      FAILED
    }
  }

  /**
   * What is left in the data directory of a member that does not run.
   *
   * @param readable false when the data is damaged or absent; the numbers are 0 then
   * @param lastTerm term of the last log entry
   * @param lastIndex index of the last log entry
   * @param revision of the applied state
   */
  public record DataReport(String member, Instant at, boolean readable, long lastTerm, long lastIndex, long revision) {}

  /**
   * The backups and schedules of the namespace, those of other clusters too: a cluster may be restored from any.
   *
   * @param lostClaims the PVCs that hold backups of this cluster, and are gone or being deleted
   */
  public record Backups(List<KvorumBackup> all, List<KvorumBackupSchedule> schedules, RestoreSources restoreSources, Set<String> lostClaims) {
    /** There are none. */
    public static final Backups NONE = new Backups(List.of(), List.of());

    public Backups {
      all = List.copyOf(all);
      schedules = List.copyOf(schedules);
      lostClaims = Set.copyOf(lostClaims);
    }

    /** A cluster may be restored from any source. */
    public Backups(List<KvorumBackup> all, List<KvorumBackupSchedule> schedules) {
      this(all, schedules, RestoreSources.ANY, Set.of());
    }
  }

  /**
   * A node.
   *
   * @param present false when a pod names it and it no longer exists
   * @param cordoned it takes no new pods
   * @param noExecute a NoExecute taint that the cluster's pods do not tolerate is on it
   */
  public record NodeState(String name, String zone, boolean present, boolean ready, boolean cordoned, boolean noExecute) {}

  /**
   * Facts about the surroundings.
   *
   * @param templateHash hash of the pod template that the specification now asks for: what every member shares, without names, peers, token and start mode,
   *     and without what changes in place (resources) or is reloaded (options of the configuration file)
   * @param configHash hash that a member reports when it runs with the configuration that the specification now asks for
   * @param templateByUser the template changed because the specification did, and not because the operator is a newer one
   * @param configPublished the configuration is written where members read it
   * @param missingSecrets secrets that the specification names and that do not exist
   * @param certificates the state of the certificates
   * @param holdsLease this operator instance holds its leader lease (guard G1)
   * @param fleetRollouts how many other clusters are being rolled now
   * @param namespaceEnds the namespace is being deleted as well: nothing can be made in it any more
   * @param credentials what is known about users that came from another cluster
   * @param workloadProblems why workloads that ask for an agent do not get all that they need
   * @param turn whose roll is waited for before the members take over the image repository that is now the installation's; empty when they run from it, or may
   * @param storageClassMissing a member needs a volume of the storage class that the specification names, and there is no such StorageClass
   * @param usersOutdated the users of workloads and KvorumUsers have not been reconciled with the store that has the present cluster ID
   */
  public record Facts(
      String templateHash, boolean templateByUser, String configHash, boolean configPublished, List<String> missingSecrets, Certificates certificates, boolean holdsLease,
      int fleetRollouts, boolean namespaceEnds, List<String> workloadProblems, String turn, boolean storageClassMissing, Optional<CredentialsReport> credentials,
      Optional<String> podRejection, boolean usersOutdated) {
    public Facts {
      missingSecrets = List.copyOf(missingSecrets);
      workloadProblems = List.copyOf(workloadProblems);
    }

    /** Waiting for no other cluster. */
    public Facts(
        String templateHash, boolean templateByUser, String configHash, boolean configPublished, List<String> missingSecrets, Certificates certificates,
        boolean holdsLease, int fleetRollouts, boolean namespaceEnds, List<String> workloadProblems) {
      this(templateHash, templateByUser, configHash, configPublished, missingSecrets, certificates, holdsLease, fleetRollouts, namespaceEnds, workloadProblems, "", false, Optional.empty(), Optional.empty(), false);
    }

    /** In a namespace that stays. */
    public Facts(
        String templateHash, boolean templateByUser, String configHash, boolean configPublished, List<String> missingSecrets, Certificates certificates,
        boolean holdsLease, int fleetRollouts) {
      this(templateHash, templateByUser, configHash, configPublished, missingSecrets, certificates, holdsLease, fleetRollouts, false, List.of());
    }
  }

  /**
   * The certificates that members should now use.
   *
   * @param phase of a change of the CAs
   */
  public record Certificates(Phase phase, List<Certificate> certificates, TrustProgress progress) {
    /** The name of the CA's certificate. */
    public static final String AUTHORITY = "ca";

    /** Nothing is managed. */
    public static final Certificates NONE = new Certificates(Phase.STABLE, List.of(), TrustProgress.NONE);

    public Certificates {
      certificates = List.copyOf(certificates);
    }

  }

  /** A certificate's name and end. */
  public record Certificate(String name, Instant notAfter) {}
}
