package io.kvorum.server.runtime;

import io.grpc.ServerServiceDefinition;
import io.kvorum.client.HistoryId;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.raft.LogView;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.core.RaftConfig;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.node.DriverOptions;
import io.kvorum.raft.node.RaftDriver;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.raft.node.RemovedException;
import io.kvorum.raft.node.TimeSource;
import io.kvorum.server.admin.Certificates;
import io.kvorum.server.admin.DataFiles;
import io.kvorum.server.auth.OwnProposals;
import io.kvorum.server.auth.RequiredAuth;
import io.kvorum.server.auth.SimpleTokens;
import io.kvorum.server.auth.TokenOptions;
import io.kvorum.server.auth.Tokens;
import io.kvorum.server.backup.service.ChainMarks;
import io.kvorum.server.backup.service.MemberState;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Kernel;
import io.kvorum.server.base.Limits;
import io.kvorum.server.base.Version;
import io.kvorum.server.base.WorkProgress;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.HistoryIdAssigner;
import io.kvorum.server.cluster.LeaderDuties;
import io.kvorum.server.cluster.Publisher;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.config.Urls;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.HttpRoutes;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.CompactionHashService;
import io.kvorum.server.maintenance.ConversionHashCheck;
import io.kvorum.server.maintenance.CorruptionCheck;
import io.kvorum.server.maintenance.PeerHashes;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.maintenance.Scrubber;
import io.kvorum.server.maintenance.WalRepairMonitor;
import io.kvorum.server.peer.FirstCalls;
import io.kvorum.server.peer.PeerIdentity;
import io.kvorum.server.peer.PeerService;
import io.kvorum.server.peer.PeerTransport;
import io.kvorum.server.peer.RepairClient;
import io.kvorum.server.peer.RepairService;
import io.kvorum.server.peer.SnapshotReceiver;
import io.kvorum.server.peer.SnapshotSender;
import io.kvorum.server.propose.LogProposals;
import io.kvorum.server.propose.ReadIndexReads;
import io.kvorum.server.propose.SpaceQuota;
import io.kvorum.server.propose.WalBacklog;
import io.kvorum.server.share.Ledger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A member without its client ports: state, consensus, peers and services, wired by hand. */
final class Member implements AutoCloseable {
  private static final Log LOG = Log.of(Member.class);
  private static final long DUTIES_FIRST_MILLIS = 100;
  private static final long DUTIES_MILLIS = 500;
  private static final String CONTENT_COMPARED_FIRST = "InitialCorruptCheck";
  private static final int PEER_BODY_BYTES = 64 << 10;
  private static final int PEER_PING_MILLIS = 1_000;

  /** Hashing a large store takes longer than a request may. */
  private static final long HASH_MILLIS_MIN = 300_000;

  /** A peer reports no progress of its hash, so the time also grows with the size. */
  private static final long HASH_BYTES_PER_MILLI_MIN = 1_000;

  private static final Duration CONVERSION_PATIENCE = Duration.ofMinutes(1);

  private final CurrentConfig current;
  private LeaderDuties duties;

  /** As of the start, for what never changes. */
  private final ServerConfig config;

  private final Genesis genesis;
  private final PeerNetwork network;
  private final Threads threads;
  private final Telemetry telemetry;
  private final WorkProgress progress;
  private final RepairLog repairs;
  private final WalRepairMonitor walRepair;
  private final Replica replica;
  private final PeerIdentity identity;
  private final MemberSpace space;
  private final PeerTransport transport;
  private final RaftNode node;
  private final LogProposals proposals;
  private final Kernel kernel;
  final Services services;
  final ClientServices clientServices;
  private final SnapshotSender snapshots;
  private final SnapshotReceiver received;
  private final ChainMarks chains;
  private final EtcdPeerGuard etcdPeers;
  private final LostDataGuard lostData;
  private final StoreRepairs storeRepairs;
  private final Scrubber scrubber;
  private final ClientPorts.Content content;
  private final List<GrpcPort> peerPorts = new ArrayList<>();
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  /** Exists from a conversion until {@link #verified} completes. */
  private final Path unverifiedFile;

  private final CompletableFuture<Void> verified = new CompletableFuture<>();

  /** What was opened for this member before it is composed. */
  private record Opened(Threads threads, MvccStore store, SegmentedLog log, DiskMeter disk, HaltingFailPoint failPoint, Telemetry telemetry, Ledger ledger, WorkProgress progress, RepairLog repairs, StoreRepairs storeRepairs) {}

  private Member(CurrentConfig current, DataDirectory directory, Genesis genesis, PeerNetwork network, Opened opened)
      throws IOException, StartException {
    ServerConfig config = current.get();
    Limits limits = config.limits();
    // Shared by many threads; ids that are drawn from it must differ between members and starts.
    Random random = new Random();
    this.current = current;
    this.config = config;
    this.genesis = genesis;
    this.network = network;
    this.threads = opened.threads;
    this.telemetry = opened.telemetry;
    this.progress = opened.progress;
    this.repairs = opened.repairs;
    this.walRepair = new WalRepairMonitor(opened.log, WalDamage.STATE_COPY, repairs);
    SimpleTokens simple = new SimpleTokens(opened.ledger, System::nanoTime, config.auth().tokenTtlSeconds(), new SecureRandom(), opened.log.last().index());
    Tokens tokens = tokens(config, simple);
    this.replica = Replica.open(genesis, opened.store, opened.ledger, simple, limits, config.maintenance().warningApplyDuration(), threads, random, telemetry.listeners());
    replica.members().listen(view -> directory.noteFeatureLevel(view.featureLevel()));
    PeerUrlsFile peerUrls = new PeerUrlsFile(directory.member());
    replica.members().listen(view -> peerUrls.update(view.members().values().stream().filter(peer -> peer.id() != genesis.memberId()).flatMap(peer -> peer.peerUrls().stream()).toList()));
    current.listen(() -> replica.meter().warnAfter(current.get().maintenance().warningApplyDuration()));
    this.identity = new PeerIdentity(genesis.clusterId(), genesis.memberId(), this::ownPeerUrls, genesis.initialState());
    this.storeRepairs = opened.storeRepairs;
    storeRepairs.connect(new RepairClient(identity, network.channels()), replica.members());
    storeRepairs.reopenNeeded().thenAccept(failure::complete);
    this.lostData = new LostDataGuard(directory.member(), replica.members(), opened.log.lastIndex() > 0, failure::complete);
    this.space = new MemberSpace(replica, opened.log, directory.log(), this::status, limits.electionMillis());
    this.transport = new PeerTransport(identity, network.channels(), network.loop(), space.reporting(lostData), () -> failure.complete(new RemovedException(genesis.memberId())));
    this.node = consensus(opened, random);
    node.failure().thenAccept(lostData::raftFailed);
    // Only the alarm stops other members from admitting writes that fill this disk, so it may be delayed only without them.
    WalBacklog backlog = new WalBacklog(() -> replica.members().view().members().size() == 1 && opened.log.checkpointOverdue(), System::nanoTime);
    SpaceQuota quota = new SpaceQuota(backlog, genesis.memberId(), opened.store, space.quorum::get, replica.alarms(), () -> current.get().limits().quotaBytes(), replica.lessor()::keyCount);
    this.proposals =
        new LogProposals(genesis.memberId(), node, replica.calls(), quota, limits, threads.timer(), config.featureGates().get("PriorityRequest"), space.shortage::refusal);
    ReadIndexReads reads = new ReadIndexReads(node, space.shortage::refusal);
    this.kernel = new Kernel(genesis.clusterId(), genesis.memberId(), opened.store, node::status, proposals, reads, () -> current.get().limits());
    replica.kernel().set(kernel);
    MemberContext context = new MemberContext(current, kernel, node, replica, threads, telemetry);
    this.services = new Services(context, tokens, transport, directory.member().resolve("standby"));
    this.unverifiedFile = directory.member().resolve(ConversionFiles.UNVERIFIED);
    if (!Files.exists(unverifiedFile)) {
      verified.complete(null);
    }
    // No client can renew a lease before then.
    services.leases.holdUntil(verified);
    this.snapshots = new SnapshotSender(identity, transport, network.channels(), opened.store, node, opened.failPoint);
    this.received = new SnapshotReceiver(directory.member(), opened.store, node, opened.failPoint, progress, space.shortage::snapshotRefused);
    this.etcdPeers = new EtcdPeerGuard(network.etcdProbe(), replica.members(), genesis.memberId(), () -> isFounding(opened.log), id -> transport.connectedMillis(id) >= 0);
    this.scrubber = new Scrubber(opened.store);
    Certificates certificates = new Certificates(network.tls().files().client(), network.tls().files().peer());
    DataFiles files = new DataFiles(directory.store(), directory.log());
    this.chains = new ChainMarks(directory.member().resolve("chains"), opened.log.holds(), System::currentTimeMillis, threads.workers());
    MemberState state = new MemberState(opened.store, node, opened.log, genesis.toProto().toByteArray(), config.name());
    ClientServices.Own own = new ClientServices.Own(certificates, files, opened.log::last, state, chains, progress, repairs, space.shortage);
    this.clientServices = new ClientServices(context, services, own, random);
    this.content = ClientFront.content(context, services, clientServices, own, List.of(opened.disk, transport.metrics(), proposals, reads, space.shortage, scrubber));
  }

  /**
   * Opens everything, and begins to apply what is committed already; nobody is listened to yet.
   *
   * @throws StartException when data is damaged
   */
  static Member open(CurrentConfig current, DataDirectory directory, Genesis genesis, PeerNetwork network, WorkProgress progress, RepairLog repairs, Optional<StoreDamagedException> earlier)
      throws StartException, IOException {
    HaltingFailPoint failPoint = HaltingFailPoint.of(System.getenv(HaltingFailPoint.VARIABLE));
    DiskMeter disk = new DiskMeter(System::currentTimeMillis, progress);
    Threads threads = Threads.create(Runtime.getRuntime().availableProcessors());
    MvccStore store = null;
    SegmentedLog log = null;
    Telemetry telemetry = null;
    boolean opened = false;
    try {
      StoreRepairs storeRepairs = new StoreRepairs(repairs);
      MvccOptions storeOptions = new MvccOptions(MvccOptions.DEFAULT.reserveBytes(), false, failPoint, progress).repairingWith(storeRepairs);
      store = new StoreOpener(current.get(), directory, genesis, network.channels(), repairs).open(storeOptions, earlier);
      store.observe(disk);
      progress.begin(WorkStep.APPLY, 0);
      ServerConfig.Maintenance maintenance = current.get().maintenance();
      LogOptions logOptions = LogOptions.defaults().withRetention(maintenance.maxLogFiles(), maintenance.keepEntries());
      log = WalBudget.open(directory.log(), logOptions.withFailPoint(failPoint).withObserver(disk), directory.store(), store, WalDamage.stateCopy(directory.member()));
      Ledger ledger = new Ledger();
      telemetry = Telemetry.open(current.get(), ledger, threads.timer());
      Member member = new Member(current, directory, genesis, network, new Opened(threads, store, log, disk, failPoint, telemetry, ledger, progress, repairs, storeRepairs));
      opened = true;
      member.node.replay();
      return member;
    } catch (StoreCorruptException | LogCorruptException damaged) {
      throw damaged(damaged);
    } catch (LogView.DamagedException lost) {
      throw damaged(lost.getCause());
    } finally {
      if (!opened) {
        closeQuietly(telemetry);
        closeQuietly(log);
        closeQuietly(store);
        threads.close();
      }
    }
  }

  private static StartException damaged(IOException damage) {
    return new StartException("data is damaged; replace this member", damage.getMessage());
  }

  static Tokens tokens(ServerConfig config, SimpleTokens simple) throws StartException {
    String flag = config.auth().token();
    try {
      return TokenOptions.isJwt(flag) ? TokenOptions.jwt(flag, GoSyntax::duration, () -> System.currentTimeMillis() / 1_000) : simple;
    } catch (IllegalArgumentException unusable) {
      throw new StartException("cannot use --auth-token", unusable.getMessage());
    }
  }

  private RaftNode consensus(Opened opened, Random random) throws IOException, StartException {
    Limits limits = config.limits();
    int electionTicks = limits.electionMillis() / limits.heartbeatMillis();
    RaftConfig defaults = RaftConfig.defaults(genesis.memberId());
    // No checkpoint frees WAL files within a batch, so on a small volume a batch must be smaller than the reserve.
    long batchBytes = Math.min(defaults.maxCommittedBytes(), opened.log.checkpointBytes());
    RaftConfig protocol =
        new RaftConfig(
            genesis.memberId(), electionTicks, 1, defaults.maxMessageBytes(), defaults.maxInflightBytes(), defaults.maxInflightMessages(),
            defaults.maxUncommittedBytes(), batchBytes);
    DriverOptions driver = DriverOptions.of(limits.heartbeatMillis(), limits.electionMillis());
    if (config.cluster().electionTickAdvance()) {
      driver = driver.withInitialTicks(electionTicks - 1);
    }
    return RaftDriver.open(
        protocol, driver, opened.log, standing(opened), replica.machine(), transport, TimeSource.SYSTEM, random::nextInt, opened.failPoint, space.room);
  }

  /** Where the state machine stands at the start: at its checkpoint; behind the log's last committed entry when its content is to be compared first. */
  private SnapshotMeta standing(Opened opened) throws IOException, StartException {
    long checkpointTerm = opened.store.checkpoint().term();
    boolean force = config.cluster().forceNew() && !ForcedCluster.isDone(config.cluster().forceNewToken(), genesis, opened.store.checkpoint(), opened.log);
    lostData.checkStart(force);
    if (force) {
      SnapshotMeta alone = ForcedCluster.force(genesis.memberId(), replica.machine(), replica.members(), opened.log, checkpointTerm, HistoryId.forNewHistory(new SecureRandom()));
      opened.log.acceptLostEntries();
      lostData.forced();
      return alone;
    }
    long checkpoint = replica.machine().appliedIndex();
    // Until its first checkpoint, a member that has joined knows only the founders, of which there may be one.
    if (replica.members().view().members().keySet().equals(Set.of(genesis.memberId()))) {
      WalDamage.requireEntriesOrPeers(opened.log, checkpoint);
    }
    // A damaged log may need its peers before it can be replayed.
    if (config.featureGates().get(CONTENT_COMPARED_FIRST) && opened.log.damage().isEmpty()) {
      Replay.run(replica.machine(), replica.members(), opened.log, Math.min(opened.log.hardState().commit(), opened.log.lastIndex()));
    }
    long index = replica.machine().appliedIndex();
    return new SnapshotMeta(index, index == checkpoint ? checkpointTerm : opened.log.term(index), replica.members().view().membership());
  }

  private static void closeQuietly(AutoCloseable part) {
    if (part != null) {
      try {
        part.close();
      } catch (Exception e) {
        LOG.warn("cannot close a part of this member cleanly", "part", part.getClass().getSimpleName(), "error", String.valueOf(e.getMessage()));
      }
    }
  }

  /** As the cluster knows them, which may have been changed since the first start. */
  private List<String> ownPeerUrls() {
    io.kvorum.server.cluster.Member self = replica.members().view().member(genesis.memberId());
    return self == null ? config.cluster().advertisePeerUrls() : self.peerUrls();
  }

  /**
   * Opens the peer ports. Not before {@link #compareContent}: who asks a member that is about to be refused for its hash would raise the alarm against it.
   *
   * @throws IOException also when a port is taken
   */
  void listen() throws IOException {
    PeerService peers = new PeerService(identity, replica.members(), transport, node, received, services.localLeases, services.promotion, services.hash, chains::set);
    HttpRoutes http =
        etcdPeers.route(new HttpRoutes())
            .get("/version", request -> ClientPorts.version(replica.members().view().clusterVersion()))
            .route(HashEndpoint.PATH, new HashEndpoint(genesis.clusterId(), genesis.memberId(), (member, revision, completion) -> services.hash.hash(revision, completion)));
    GrpcPort.Bounds bounds = new GrpcPort.Bounds(PeerService.MESSAGE_BYTES_MAX, PEER_BODY_BYTES, Integer.MAX_VALUE, PEER_PING_MILLIS, true, 0, 0, false);
    RepairService repair = new RepairService(replica.store(), node, replica.machine(), threads.diskReaders(), threads.senders());
    List<ServerServiceDefinition> served =
        List.of(peers.definition(), peers.guard(repair.bindService()), peers.guard(services.load.service().forPeers()), peers.guard(new CompactionHashService(services.hash).bindService()));
    List<String> urls = config.listen().peerUrls();
    for (String url : ServerTls.addresses(urls)) {
      PortTls tls = ServerTls.of(url, urls, network.tls().peer());
      peerPorts.add(GrpcPort.open(Urls.bindAddress(url), network.loops(), served, List.of(), http, tls, bounds));
    }
  }

  /**
   * With the feature gate {@link #CONTENT_COMPARED_FIRST}, compares the content of a member that has some with the others', before it takes part.
   *
   * @throws StartException when it differs
   */
  void compareContent(boolean newMember) throws StartException {
    if (newMember || !config.featureGates().get(CONTENT_COMPARED_FIRST)) {
      return;
    }
    FirstCalls others = new FirstCalls(identity, network.channels(), replica.members(), hashTimeoutMillis());
    progress.begin(WorkStep.HASH, replica.store().sizeBytes());
    String refusal = corruption(others).initial();
    progress.begin(WorkStep.APPLY, 0);
    if (refusal != null) {
      throw new StartException("checkInitialHashKV failed", refusal);
    }
  }

  /** Refuses the start of a founder that has never had a leader if one of its peers is etcd. */
  void refuseEtcdPeers() throws StartException {
    etcdPeers.requireNone();
  }

  /** Every leader begins its term with an entry, so a log without entries has never had a leader. */
  private boolean isFounding(SegmentedLog log) {
    if (!isVerified()) {
      // The log has the entries of etcd's leaders, but only Kvorum announces a feature level.
      return replica.members().view().members().values().stream().allMatch(member -> member.featureLevel() == 0);
    }
    boolean founder = genesis.founders().stream().anyMatch(member -> member.id() == genesis.memberId());
    return founder && !wasPublished() && log.lastIndex() < log.firstIndex();
  }

  /** False from a conversion of etcd's directory until {@link #verifyConversion} has succeeded. */
  boolean isVerified() {
    return verified.isDone();
  }

  /** Completes when a majority has the same data as this member, which must have been published. If none can, the member fails. */
  CompletableFuture<Void> verifyConversion() {
    if (!isVerified()) {
      FirstCalls others = new FirstCalls(identity, network.channels(), replica.members(), hashTimeoutMillis());
      new ConversionHashCheck(kernel, replica.members().view().membership(), services.hash, others, CONVERSION_PATIENCE)
          .start(threads.programs())
          .thenAcceptAsync(difference -> difference.ifPresentOrElse(this::refuseConversion, this::acceptConversion), threads.programs());
    }
    return verified;
  }

  private void acceptConversion() {
    try {
      Files.delete(unverifiedFile);
    } catch (IOException e) {
      LOG.warn("the next start will compare the hashes again", "error", e.toString());
    }
    verified.complete(null);
  }

  private void refuseConversion(String difference) {
    failure.complete(
        new StartException(
            "the converted data differs from that of the other members",
            difference + ". The members of etcd had different data, or were restored from different snapshots. This member has served no client."
                + " If the others serve, replace it; otherwise go back to etcd (docs/migration.md)"));
  }

  private CorruptionCheck corruption(PeerHashes others) {
    return new CorruptionCheck(kernel.with(new OwnProposals(proposals)), replica.members(), replica.alarms(), services.hash, others, services.calls::compactionHash);
  }

  private long hashTimeoutMillis() {
    return HASH_MILLIS_MIN + replica.store().sizeBytes() / HASH_BYTES_PER_MILLI_MIN;
  }

  /** Consensus, deliveries and connections begin. */
  void start() {
    replica.watches().start();
    proposals.start();
    space.start(threads.timer());
    services.leases.start(threads.timer());
    transport.start(node, genesis.contacts(), snapshots);
    replica.members().listen(transport);
    node.start();
    walRepair.start(node::repairStatus, threads.timer(), threads.scrubber());
    scrubber.start(threads.scrubber());
    etcdPeers.watch(threads.timer(), failure::complete);
    duties = new LeaderDuties(replica.members(), node::status, proposals, Version.CLUSTER, config.requestedFeatureLevels());
    warnAboutUnsupportedLevels();
    threads.timer().scheduleWithFixedDelay(duties, DUTIES_FIRST_MILLIS, DUTIES_MILLIS, TimeUnit.MILLISECONDS);
    HistoryIdAssigner history = new HistoryIdAssigner(replica.members(), node::status, proposals, new SecureRandom());
    threads.timer().scheduleWithFixedDelay(history, DUTIES_FIRST_MILLIS, DUTIES_MILLIS, TimeUnit.MILLISECONDS);
    new PeriodicWork(current, kernel.with(new OwnProposals(telemetry.ofMember(proposals))), corruption(services.calls.hashes(this::hashTimeoutMillis)), threads, services.standby::isStandby).start();
    services.standby.start();
  }

  private int announcedLevel() {
    int needed = services.standby.announcedLevel();
    return config.requestedFeatureLevels().stream().anyMatch(level -> level > needed) ? FeatureLevel.SUPPORTED : needed;
  }

  /** This is no error, because one configuration may serve the old and the new members of a rolling update. */
  private void warnAboutUnsupportedLevels() {
    config.requestedFeatureLevels().stream().filter(level -> level > FeatureLevel.SUPPORTED).forEach(level ->
        LOG.warn("this version does not support the level of --feature-level, so the cluster does not enter it; upgrade this member or correct the flag",
            "requested", level, "supported", FeatureLevel.SUPPORTED));
  }

  /** Announces name and client URLs through the log; completes when they are there, then this member is up to date as of its start. */
  CompletableFuture<Void> publish(String name, List<String> clientUrls) {
    return lostData
        .mayAnnounce(() -> node.status().leader() != 0, threads.timer())
        .thenCompose(allowed -> new Publisher(proposals, threads.timer()).publish(genesis.memberId(), name, clientUrls, announcedLevel(), HistoryId.forNewHistory(new SecureRandom())))
        .thenCompose(announced -> setVersionIfAlone());
  }

  /** Before the first client is let in: a member that it adds at once would leave a new cluster with the oldest version. */
  private CompletableFuture<Void> setVersionIfAlone() {
    if (replica.members().view().members().size() != 1) {
      return CompletableFuture.completedFuture(null);
    }
    // The status says who leads only when the round that applied the announcement is over. A node that is too busy leaves it to the timer.
    return node.atPosition(position -> position).thenRun(duties).exceptionally(busy -> null);
  }

  /** Runs the task so long after all is applied that the log knew to be committed at the start. */
  void afterReplay(long millis, Runnable task) {
    node.atPosition(position -> threads.timer().schedule(task, millis, TimeUnit.MILLISECONDS));
  }

  /** Whether this member has announced itself before, as far as it knows: then it has had the cluster's state. */
  boolean wasPublished() {
    io.kvorum.server.cluster.Member self = replica.members().view().member(genesis.memberId());
    return self != null && !self.clientUrls().isEmpty();
  }

  RequiredAuth requiredAuth() {
    return new RequiredAuth(replica.auth(), new OwnProposals(telemetry.ofMember(proposals)), config.auth().bcryptCost(), threads.passwords(), threads.timer());
  }

  long id() {
    return genesis.memberId();
  }

  ClientPorts.Content content() {
    return content;
  }

  RaftStatus status() {
    return node.status();
  }

  CompletableFuture<Boolean> transferLeadership() {
    return node.transferLeadership(0);
  }

  CompletableFuture<Throwable> failure() {
    return failure;
  }

  @Override
  public void close() {
    storeRepairs.stop();
    services.standby.close();
    proposals.close();
    services.leases.close();
    clientServices.backups.close();
    replica.watches().close();
    node.close();
    transport.close();
    received.close();
    peerPorts.forEach(GrpcPort::close);
    closeQuietly(replica.store());
    threads.close();
    network.close();
    telemetry.close();
  }
}
