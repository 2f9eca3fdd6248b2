package io.kvorum.server.runtime;

import io.kvorum.client.HistoryId;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.core.RaftConfig;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.node.DriverOptions;
import io.kvorum.raft.node.RaftDriver;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.base.Limits;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.peer.MajorityClock;
import io.kvorum.server.peer.PeerTransport;
import io.kvorum.server.runtime.directory.ForceGuard;
import io.kvorum.server.runtime.directory.LostDataGuard;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.WalDamage;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;

/** Recovers the position of the state machine, and opens the Raft node there. */
record RaftOpener(
    ServerConfig config,
    Genesis genesis,
    MemberResources opened,
    Replica replica,
    LostDataGuard lostData) {

  RaftNode open(PeerTransport transport, Executor network, MemberSpace space, Random random)
      throws IOException, StartException {
    Limits limits = config.limits();
    int electionTicks = limits.electionMillis() / limits.heartbeatMillis();
    RaftConfig defaults = RaftConfig.defaults(genesis.memberId());
    // No checkpoint frees WAL files within a batch, so on a small volume a batch must be smaller
    // than the reserve.
    long batchBytes = Math.min(defaults.maxCommittedBytes(), opened.log().checkpointBytes());
    RaftConfig protocol =
        new RaftConfig(
            genesis.memberId(),
            electionTicks,
            1,
            defaults.maxMessageBytes(),
            defaults.maxInflightBytes(),
            defaults.maxInflightMessages(),
            defaults.maxUncommittedBytes(),
            batchBytes,
            termMin());
    DriverOptions driver = DriverOptions.of(limits.heartbeatMillis(), limits.electionMillis());
    if (config.cluster().electionTickAdvance()) {
      driver = driver.withInitialTicks(electionTicks - 1);
    }
    RaftDriver node =
        RaftDriver.open(
            protocol,
            driver,
            opened.log(),
            recover(),
            replica.machine(),
            transport,
            network,
            new MajorityClock(opened.threads().duties().clock(), transport),
            random::nextInt,
            opened.failPoint(),
            space.room);
    lostData.excludeIfDiverged(node);
    return node;
  }

  /**
   * A restored or imported cluster, or a standby, may have the id of the cluster that it replaces.
   * Clients such as Patroni ignore a lower term under that id. The data cannot tell how far the old
   * term rose after it was saved, but no term is ahead of the clock.
   */
  private long termMin() {
    long began = genesis.initialState();
    boolean restored = began != Genesis.UNKNOWN_STATE && began != Genesis.EMPTY_STATE;
    boolean hasOldData = restored || config.standby().hasSource();
    return hasOldData && opened.log().hardState().term() <= 1 ? System.currentTimeMillis() : 0;
  }

  /**
   * Returns the state machine's position: its checkpoint, or the last committed entry if its
   * content is to be compared first.
   */
  private SnapshotMeta recover() throws IOException, StartException {
    SegmentedLog log = opened.log();
    Members members = replica.members();
    long checkpointTerm = opened.store().checkpoint().term();
    var guard = ForceGuard.of(config.cluster(), genesis.memberId(), opened.store().checkpoint());
    boolean force = guard.isDue(opened.store().checkpoint().index(), log);
    lostData.checkStart(force);
    if (force) {
      var history = HistoryId.forNewHistory(new SecureRandom());
      SnapshotMeta alone =
          ForcedCluster.force(
              opened,
              genesis.memberId(),
              replica.machine(),
              members,
              checkpointTerm,
              history,
              guard.usedSettings());
      lostData.forced();
      return alone;
    }
    long checkpoint = replica.machine().appliedIndex();
    // Until its first checkpoint, a member that has joined knows only the founders, of which there
    // may be one.
    if (members.view().members().keySet().equals(Set.of(genesis.memberId()))) {
      WalDamage.requireEntriesOrPeers(log, checkpoint);
    }
    // A damaged log may need its peers before it can be replayed.
    if (config.featureGates().get(ContentChecks.AT_START) && log.damage().isEmpty()) {
      long committed = Math.min(log.hardState().commit(), log.lastIndex());
      Replay.run(replica.machine(), members, log, committed);
    }
    long index = replica.machine().appliedIndex();
    long term = index == checkpoint ? checkpointTerm : log.term(index);
    return new SnapshotMeta(index, term, members.view().membership());
  }
}
