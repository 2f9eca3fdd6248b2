package io.kvorum.server.runtime;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogView;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.apply.Machine;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.peer.GrpcPeerDirectory;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.FirstStart;
import io.kvorum.server.runtime.directory.ForceGuard;
import io.kvorum.server.runtime.directory.LostDataGuard;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.StoreChecks;
import io.kvorum.server.runtime.directory.StoreIdentity;
import io.kvorum.server.runtime.directory.StoreOpener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/**
 * {@code --force-new-cluster}: the majority is lost for good, and this member goes on alone with all that it has.
 *
 * <ol>
 *   <li>Every entry of the log is applied, committed or not: what was acknowledged is among them, and which it was nobody can tell any more. An end that cannot be
 *       read, as in a copy of a running member, is dropped and reported.
 *   <li>A dropped voter may have had more writes, so the member skips revisions and compacts, as a restore does. It also does so if it knows that writes are lost, or
 *       that they may be, and then sets its WAL aside.
 *   <li>The membership becomes this member alone, and the history gets a new id.
 *   <li>A checkpoint makes that durable. A crash before leaves the old cluster; one after it the new.
 *   <li>The log begins anew behind the checkpoint: its entries tell of the old members, and a member that joins and replayed them would count those. A crash
 *       before this is mended by forcing once more.
 *   <li>A second checkpoint records the setting as used, which {@link ForceGuard} takes as proof that the recovery is complete.
 * </ol>
 */
final class ForcedCluster {
  private static final Log LOG = Log.of(ForcedCluster.class);

  private ForcedCluster() {}

  /** Takes the genesis of a restored directory on which no member has run yet, and which knows of no use of the setting. */
  static void refuseAfterRestore(ServerConfig config, Genesis genesis) throws StartException {
    if (genesis.contacts().size() > 1 && config.cluster().forceNew() && config.cluster().forceNewOnce()) {
      throw new StartException(
          "failed to start",
          "force-new-cluster would split the cluster that " + config.dataDir() + " was just restored or imported for. Remove the setting from the configuration file"
              + " or the environment, or restore the data with an initial-cluster of this member alone");
    }
  }

  /** Checks a first use before anything is written, and returns the genesis that counts afterwards. */
  static Genesis prepare(ServerConfig config, Genesis genesis, DataDirectory directory, FirstStart firstStart, PeerNetwork network, StartingPorts ports)
      throws IOException, StartException, DataDirectory.RefusedException {
    ForceGuard guard = ForceGuard.of(config.cluster(), genesis.memberId(), directory);
    if (!guard.isFirstUse()) {
      return genesis;
    }
    if (genesis.contacts().size() > 1 && firstStart.isBlank()) {
      if (ForceGuard.isJoining(config.cluster())) {
        return genesis;
      }
      throw LostDataGuard.forcedWithoutData(config.dataDir());
    }
    if (directory.isFreshlyRestored()) {
      refuseAfterRestore(config, genesis);
    }
    ports.announceForce(config, network, genesis.memberId());
    guard.requireLostQuorum(genesis.clusterId(), StoreOpener.peerUrls(config, directory, genesis), new GrpcPeerDirectory(network.channels()));
    String token = config.cluster().forceNewToken();
    if (token.isEmpty()) {
      return genesis;
    }
    new StoreChecks(config, directory, genesis, new StoreIdentity(directory, genesis, new Random())).run();
    return newIdentity(genesis, token, directory);
  }

  /**
   * Gives the cluster an id of its own, derived from the member and the token, so that doing it again changes nothing. The genesis is written before the
   * marker: a crash between the two is mended by a start with the same token, and any other start is refused.
   *
   * @return the genesis that counts now
   * @throws StartException when the directory belongs to something else
   */
  private static Genesis newIdentity(Genesis genesis, String token, DataDirectory directory) throws IOException, StartException {
    Genesis forced = genesis.withClusterId(MemberIds.forcedCluster(genesis.memberId(), token));
    try {
      new GenesisFile(directory.member()).write(forced);
      directory.reidentify(MemberIds.hex(forced.clusterId()), MemberIds.hex(forced.memberId()));
    } catch (DataDirectory.RefusedException refused) {
      throw new StartException("data directory refused", refused.getMessage());
    }
    LOG.warn("forced a new cluster id", "cluster-id-before", MemberIds.hex(genesis.clusterId()), "cluster-id", MemberIds.hex(forced.clusterId()));
    return forced;
  }

  /**
   * @param checkpointTerm term of the checkpoint that the machine was opened at; counts when that is ahead of the log
   * @return where the state machine stands then
   * @throws StartException when the member was removed from its cluster
   */
  static SnapshotMeta force(MemberResources opened, long memberId, Machine machine, Members members, long checkpointTerm, long historyId, List<Long> usedSettings) throws IOException, StartException {
    DataDirectory directory = opened.directory();
    SegmentedLog log = opened.log();
    long last = log.lastIndex();
    boolean endLost = !replay(machine, members, log, directory.log());
    if (members.view().member(memberId) == null) {
      throw new StartException(
          "failed to start",
          "--force-new-cluster cannot be used, because member " + MemberIds.hex(memberId) + " was removed from its cluster. Use it on a member that was not removed,"
              + " or save this member's data with `kvorum export DATADIR FILE` and make a new cluster from it with `kvorum import FILE`");
    }
    int before = members.view().members().size();
    long index = machine.appliedIndex();
    long term = index <= last ? log.term(index) : checkpointTerm;
    EntryId missing = log.missingCommit();
    boolean losesWrites = endLost || log.lostTerm() != 0 || !missing.equals(EntryId.NONE);
    long dropped = Math.max(0, Math.max(last, missing.index()) - index);
    long keptRevision = machine.revision();
    if (losesWrites) {
      LOG.warn(
          "the forced start drops the end of the WAL, which is missing or damaged; those writes are lost, even if they were acknowledged",
          "last-kept-index", index, "dropped-entries", dropped, "more-may-be-lost", log.lostTerm() != 0 || !endLost,
          "last-kept-revision", keptRevision);
    }
    if (endLost) {
      log.reportCommit(new EntryId(last, log.term(last)));
      // A start that is repeated after a crash must be able to read the log.
      machine.checkpoint(new SnapshotMeta(index, term, members.view().membership()));
      log.replace(index, term);
    }
    try {
      directory.walIdentity().unpair();
    } catch (DataDirectory.RefusedException refused) {
      throw new StartException("data directory refused", refused.getMessage());
    }
    if (losesWrites || members.view().voters().stream().anyMatch(voter -> voter.id() != memberId)) {
      machine.skipRevisions(System.currentTimeMillis());
    }
    members.forceSingle(historyId);
    SnapshotMeta standing = machine.checkpoint(new SnapshotMeta(index, term, members.view().membership()));
    if (losesWrites) {
      String loss = "a forced start has given up all writes after revision " + keptRevision + (dropped > 0 ? ", in at least " + dropped + " entries" : ", if there were any");
      opened.repairs().repaired(RepairLog.Part.WAL, "the WAL with a loss", loss, 0);
    }
    log.acceptLostEntries();
    // The lost members may have shown clients a later term, but none that is ahead of the clock.
    log.append(new HardState(Math.max(log.hardState().term() + 1, System.currentTimeMillis()), 0, log.hardState().commit()), List.of());
    log.sync();
    if (losesWrites) {
      log.replace(index, term);
    } else {
      log.reset(index, term);
    }
    members.recordForceSettings(usedSettings);
    machine.checkpoint(standing);
    LOG.warn("forced a new cluster of this member alone", "members-before", before, "index", index, "revision", machine.revision());
    return standing;
  }

  /** Applies the log, and returns false if its end is lost. Entries that are lost before intact ones are not given up, because a peer or an export saves more. */
  private static boolean replay(Machine machine, Members members, SegmentedLog log, Path walDirectory) throws IOException {
    try {
      Replay.run(machine, members, log, log.lastIndex());
      return true;
    } catch (LogView.DamagedException lost) {
      var rest = new ReadOnlyLog.Range(machine.appliedIndex() + 1, log.lastIndex());
      if (lost.getCause() instanceof LogCorruptException && ReadOnlyLog.open(walDirectory).missing(rest.first(), rest.last()).equals(List.of(rest))) {
        return false;
      }
      throw lost;
    }
  }
}
