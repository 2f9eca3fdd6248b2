package io.kvorum.server.runtime;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.RemovedException;
import io.kvorum.server.auth.SimpleTokens;
import io.kvorum.server.base.Limits;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.peer.PeerIdentity;
import io.kvorum.server.peer.PeerTransport;
import io.kvorum.server.peer.RepairClient;
import io.kvorum.server.peer.SnapshotReceiver;
import io.kvorum.server.peer.SnapshotSender;
import io.kvorum.server.propose.LogProposals;
import io.kvorum.server.propose.ReadIndexReads;
import io.kvorum.server.propose.SpaceQuota;
import io.kvorum.server.propose.WalBacklog;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.LostDataGuard;
import io.kvorum.server.runtime.directory.PeerUrlsFile;
import io.kvorum.server.runtime.directory.RevisionTimesFile;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.StoreIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** The replicated state, the Raft node that feeds it, and the paths of proposals and reads. */
final class Consensus {
  /** Completes with what has ended this member by itself. */
  final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  final Replica replica;
  final Duties.Task saveTimes;
  final PeerIdentity identity;
  final LostDataGuard lostData;
  final MemberSpace space;
  final PeerTransport transport;
  final RaftNode node;
  final LogProposals proposals;
  final ReadIndexReads reads;
  final MemberContext context;
  final SnapshotSender snapshots;
  final SnapshotReceiver received;

  Consensus(
      CurrentConfig current,
      Genesis genesis,
      PeerNetwork network,
      MemberResources opened,
      SimpleTokens tokens,
      Random random)
      throws IOException, StartException {
    ServerConfig config = current.get();
    Limits limits = config.limits();
    long id = genesis.memberId();
    DataDirectory directory = opened.directory();
    MvccStore store = opened.store();
    SegmentedLog log = opened.log();
    Threads threads = opened.threads();
    replica =
        Replica.open(
            genesis,
            store,
            opened.ledger(),
            tokens,
            limits,
            config.maintenance().warningApplyDuration(),
            threads,
            random,
            opened.telemetry().listeners());
    Members members = replica.members();
    StoreIdentity stored = opened.storeRepairs().identity;
    members.recallHistory(stored.history());
    var path = directory.member().resolve("times");
    long history = members.historyOfFiles().id();
    var times = new RevisionTimesFile(path, replica.machine().times(), history, store.revision());
    saveTimes = () -> times.save(members.historyOfFiles().id(), directory.guard());
    members.listen(view -> directory.noteFeatureLevel(view.featureLevel()));
    PeerUrlsFile peerUrls = new PeerUrlsFile(directory.member());
    members.listen(view ->
        peerUrls.update(
            view.members().values().stream()
                .filter(peer -> peer.id() != id)
                .flatMap(peer -> peer.peerUrls().stream())
                .toList(),
            directory.guard()));
    current.listen(
        () -> replica.meter().warnAfter(current.get().maintenance().warningApplyDuration()));

    identity =
        new PeerIdentity(
            genesis.clusterId(),
            id,
            () -> peerUrls(id, config),
            genesis.initialState(),
            members::historyOfFiles);
    opened.storeRepairs().connect(new RepairClient(identity, network.channels()), members);
    var _ = opened.storeRepairs().reopenNeeded().thenAccept(failure::complete);
    lostData =
        new LostDataGuard(
            directory.member(), directory.guard(), members, log.lastIndex() > 0, failure::complete);
    space = new MemberSpace(replica, log, directory.log(), this::status, limits.electionMillis());
    boolean founding =
        config.waitsForAllFounders() && lostData.isUnannounced() && log.lastIndex() == 0;
    transport =
        new PeerTransport(
            identity,
            network.channels(),
            network.loop(),
            space.reporting(founding ? new FoundingGuard(lostData, genesis) : lostData),
            limits.electionMillis(),
            () -> failure.complete(new RemovedException(id)));
    node =
        new RaftOpener(config, genesis, opened, replica, lostData)
            .open(transport, network.loop(), space, random);
    // Not earlier, because the id of a forced start must be in the manifest first.
    members.listen(_ -> stored.record(members.historyOfFiles()));
    var _ = node.failure().thenAccept(lostData::raftFailed);

    // Only the alarm stops other members from admitting writes that fill this disk, so it may be
    // delayed only without them.
    WalBacklog backlog =
        new WalBacklog(
            () -> members.view().members().size() == 1 && log.checkpointOverdue(),
            System::nanoTime);
    SpaceQuota quota =
        new SpaceQuota(
            backlog,
            id,
            store,
            space.quorum::get,
            replica.alarms(),
            () -> current.get().limits().quotaBytes(),
            replica.lessor()::keyCount);
    proposals =
        new LogProposals(
            id,
            node,
            replica.calls(),
            quota,
            limits,
            threads.timer(),
            config.featureGates().get("PriorityRequest"),
            space.shortage::refusal);
    reads = new ReadIndexReads(node, space.shortage::refusal);
    Kernel kernel =
        new Kernel(
            genesis.clusterId(),
            id,
            store,
            this::status,
            proposals,
            reads,
            () -> current.get().limits());
    replica.kernel().set(kernel);
    context = new MemberContext(current, kernel, node, replica, threads, opened.telemetry());
    snapshots =
        new SnapshotSender(
            identity, transport, network.channels(), store, node, opened.failPoint());
    received =
        new SnapshotReceiver(
            directory.member(),
            store,
            node,
            opened.failPoint(),
            opened.progress(),
            space.shortage::snapshotRefused,
            members::historyOfFiles,
            directory.guard());
    var _ = received.diverged().thenAccept(lostData::raftFailed);
  }

  RaftStatus status() {
    return node.status().withAppliedAtLeast(replica.machine().publishedIndex());
  }

  /** Returns the URLs that the cluster knows, which may have changed since the first start. */
  private List<String> peerUrls(long id, ServerConfig config) {
    var self = replica.members().view().member(id);
    return self == null ? config.cluster().advertisePeerUrls() : self.peerUrls();
  }
}
