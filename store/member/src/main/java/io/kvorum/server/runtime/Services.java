package io.kvorum.server.runtime;

import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.kvorum.client.HistoryId;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.admin.AdminService;
import io.kvorum.server.admin.Certificates;
import io.kvorum.server.admin.DataFiles;
import io.kvorum.server.admin.Description;
import io.kvorum.server.admin.Reloader;
import io.kvorum.server.audit.Audit;
import io.kvorum.server.apply.StorageShares;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.auth.AuthService;
import io.kvorum.server.auth.ClientProposals;
import io.kvorum.server.auth.OwnProposals;
import io.kvorum.server.auth.PasswordQueue;
import io.kvorum.server.auth.Tokens;
import io.kvorum.server.backup.service.BackupService;
import io.kvorum.server.backup.service.ChainMarks;
import io.kvorum.server.backup.service.MemberState;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Kernel;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.base.Proposals;
import io.kvorum.server.base.WorkProgress;
import io.kvorum.server.cluster.ClusterService;
import io.kvorum.server.cluster.MembershipProposals;
import io.kvorum.server.cluster.Promotion;
import io.kvorum.server.cluster.ReconfigRules;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.front.AcceptGate;
import io.kvorum.server.front.ConnectionShares;
import io.kvorum.server.front.HealthEndpoints;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.front.OutboundBudget;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.kv.AnswerLimits;
import io.kvorum.server.kv.CallRules;
import io.kvorum.server.kv.DiskReaders;
import io.kvorum.server.kv.HistoryHeader;
import io.kvorum.server.kv.KvService;
import io.kvorum.server.kv.LeaderlessStreams;
import io.kvorum.server.kv.OpenCallLimiter;
import io.kvorum.server.lease.LeaseKeeper;
import io.kvorum.server.lease.LeaseService;
import io.kvorum.server.lease.LeaseShares;
import io.kvorum.server.lease.LeasesService;
import io.kvorum.server.lease.LocalLeases;
import io.kvorum.server.load.JsonParsing;
import io.kvorum.server.maintenance.ContentHash;
import io.kvorum.server.maintenance.MaintenanceService;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.maintenance.Snapshots;
import io.kvorum.server.metrics.CallMeter;
import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.ProcessMetrics;
import io.kvorum.server.peer.PeerCalls;
import io.kvorum.server.peer.PeerTransport;
import io.kvorum.server.propose.HeapQuota;
import io.kvorum.server.propose.SpaceShortage;
import io.kvorum.server.recipe.ElectionService;
import io.kvorum.server.recipe.LockService;
import io.kvorum.server.standby.LagMeter;
import io.kvorum.server.standby.LocalCluster;
import io.kvorum.server.standby.StandbyInterceptor;
import io.kvorum.server.standby.StandbyMetrics;
import io.kvorum.server.standby.StandbyProposals;
import io.kvorum.server.standby.StandbyService;
import io.kvorum.server.standby.StandbySupervisor;
import io.kvorum.server.usage.QuotasService;
import io.kvorum.server.usage.UsageMetrics;
import io.kvorum.server.usage.UsageService;
import io.kvorum.server.watch.WatchService;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** What clients call, and what answers other members' forwarded calls. */
final class Services {
  private static final long SWEEP_MILLIS = 1_000;
  private static final double SNAPSHOT_FIRST_SECONDS = 0.01;
  private static final int SNAPSHOT_BOUNDS = 17;

  /** Of the memory that the JVM may take, for answers that clients have not taken. */
  private static final int OUTBOUND_SHARE = 4;

  /** The same for requests, of which the log and the state machine have copies for a while. */
  private static final int INBOUND_SHARE = 8;

  private static final long INBOUND_BYTES_LEAST = 32L << 20;

  private static final long OUTBOUND_BYTES_LEAST = 2 * OutboundBudget.CONNECTION_BYTES;

  private final CurrentConfig current;

  /** As of the start, for what never changes. */
  private final ServerConfig config;

  private final Kernel kernel;
  private final Access access;

  /** Its proposals carry who makes the call. */
  private final Kernel clients;

  private final Replica replica;
  private final Threads threads;
  private final Telemetry telemetry;
  final PeerCalls calls;
  private final MembershipProposals changes;
  private final ReconfigRules rules;
  final LeaseKeeper leases;
  final LocalLeases localLeases;
  final Promotion promotion;
  final ContentHash hash;
  final StandbySupervisor standby;
  final LoadControl load;
  private final InboundBudget inbound;

  private BackupService backups;
  private Reloader reloader;

  /** How long snapshots for clients took. */
  private final Histogram snapshotDurations = new Histogram(SNAPSHOT_FIRST_SECONDS, SNAPSHOT_BOUNDS);

  Services(CurrentConfig current, Kernel kernel, Tokens tokens, Replica replica, Threads threads, PeerTransport transport, Telemetry telemetry, Path downloads) {
    this.telemetry = telemetry;
    this.current = current;
    this.config = current.get();
    this.kernel = kernel;
    this.inbound = new InboundBudget(replica.ledger(), Math.max(INBOUND_BYTES_LEAST, Runtime.getRuntime().maxMemory() / INBOUND_SHARE), System::nanoTime);
    this.access = new Access(replica.auth(), tokens);
    HeapQuota heapQuota = new HeapQuota(kernel.proposals(), kernel.store()::heapBytes, replica.lessor()::size, MemoryShares.ofProcess().dataBytes(), System::nanoTime);
    LocalCluster local = new LocalCluster(kernel.with(new OwnProposals(heapQuota)), replica.standby(), replica.lessor(), replica.auth(), replica.members(), new LagMeter(System.nanoTime()), downloads);
    this.standby = new StandbySupervisor(local, () -> current.get().standby(), threads.timer());
    current.listen(standby::reload);
    this.clients = kernel.with(new ClientProposals(telemetry.ofClients(new StandbyProposals(withinShares(heapQuota, replica), standby)), access));
    this.replica = replica;
    this.threads = threads;
    this.calls = new PeerCalls(transport, kernel.limits());
    this.changes = new MembershipProposals(kernel.proposals(), threads.timer(), kernel.limits());
    this.rules = new ReconfigRules(config.cluster().strictReconfigCheck(), kernel.memberId(), transport);
    BooleanSupplier batching = () -> replica.members().view().featureLevel() >= FeatureLevel.BATCHED_EXPIRIES;
    this.leases = new LeaseKeeper(replica.lessor(), kernel.with(new OwnProposals(telemetry.ofMember(kernel.proposals()))), threads.leases(), batching);
    this.localLeases = new LocalLeases(replica.lessor(), leases, kernel, threads.timer(), standby.leaseSource(threads.programs()));
    this.promotion = new Promotion(kernel, replica.members(), rules, changes, calls, threads.timer());
    this.hash = new ContentHash(kernel, threads.workers());
    this.load = LoadControl.start(current, kernel, access, replica, calls, threads, inbound);
    threads.timer().scheduleWithFixedDelay(tokens::sweep, SWEEP_MILLIS, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
  }

  private Proposals withinShares(Proposals log, Replica state) {
    long dataBytes = MemoryShares.ofProcess().dataBytes();
    StorageShares.Capacity capacity =
        new StorageShares.Capacity(
            () -> kernel.limits().quotaBytes(), () -> dataBytes - HeapQuota.usedBytes(0, state.lessor().size()), () -> state.members().view().members().size());
    Proposals storage = new StorageShares(log, state.ledger(), kernel.store(), state.machine().quotas(), access::mayWrite, capacity);
    return new LeaseShares(storage, state.lessor(), () -> load.admission().config().leaseKeysMax());
  }

  /**
   * What is this process's own.
   *
   * @param last newest entry of its log
   * @param state what backups are taken of
   * @param chains how far they are
   */
  record Own(Certificates certificates, DataFiles files, Supplier<SegmentedLog.Position> last, MemberState state, ChainMarks chains, WorkProgress progress, RepairLog repairs, SpaceShortage space) {}

  /**
   * All that the client ports serve.
   *
   * @param sources of metrics, beside those of the services
   */
  ClientPorts.Content content(RaftNode node, List<MetricSource> sources, RandomGenerator random, Own own) {
    // Two members in one process, as tests have them, must not meet here.
    LocalPort local = new LocalPort("member-" + Long.toHexString(kernel.memberId()) + "-" + Long.toHexString(random.nextLong()));
    GrpcHealth grpcHealth = new GrpcHealth(config.featureGates().get("StopGRPCServiceOnDefrag"));
    LeaseService leaseService = new LeaseService(clients, access, replica.lessor(), localLeases, calls, threads.timer(), new SecureRandom());
    DiskReaders diskReaders = new DiskReaders(threads.diskReaders());
    List<ServerServiceDefinition> services =
        GrpcReflection.addTo(List.of(
            new KvService(clients, access, replica.waits(), threads.readers(), diskReaders, replica.meter(), replica.ledger()::isEnforced).bind(),
            new WatchService(replica.watches(), Audit.recordingDenials(access::watch), access::principal).bindService(),
            leaseService.bindService(),
            new LeasesService(clients, access, replica.lessor(), () -> replica.members().view().featureLevel(), new SecureRandom()).bindService(),
            new ClusterService(
                    clients, replica.members(), rules, changes, promotion, () -> current.get().cluster().maxLearners(), () -> System.currentTimeMillis() / 1000)
                .bindService(),
            new AuthService(clients, kernel.proposals(), access, replica.auth(), new PasswordQueue(replica.ledger(), threads.passwords()), config.auth().bcryptCost()).bindService(),
            new MaintenanceService(
                    clients, replica.members(), replica.alarms(), node, hash, snapshots(node), () -> current.get().maintenance().configuredQuotaBytes(), grpcHealth,
                    () -> Stream.concat(own.repairs.problems().stream(), own.space.reason().stream()).toList())
                .bindService(),
            new UsageService(kernel, access, threads.usage()).bindService(),
            new QuotasService(clients, access, replica.machine().quotas(), replica.members()::view, threads.readers()).bindService(),
            admin(own),
            new StandbyService(standby, leaseService, threads.programs()).bindService(),
            load.service().bindService(),
            backups(own, random).bindService(),
            new LockService(local::channel, threads.programs()).bindService(),
            new ElectionService(local::channel, threads.programs()).bindService(),
            grpcHealth.bindService()));
    LeaderlessStreams streams = new LeaderlessStreams(node::status).start(threads.timer(), kernel.limits().electionMillis());
    AcceptGate entrance = new AcceptGate();
    MemberHealth memberHealth = new MemberHealth(kernel, replica.members(), replica.alarms(), entrance::isOpen, node::stall, own.progress);
    HealthEndpoints health = new HealthEndpoints(memberHealth).checkProgress();
    MemberMetrics member = new MemberMetrics(kernel, replica.members(), config.featureGates(), replica.calls()::leaderChanges);
    CallRules callRules = new CallRules(node::status, streams);
    CallMeter meter = new CallMeter(services, config.http().extensiveMetrics());
    List<MetricSource> all = new ArrayList<>(sources);
    all.addAll(
        List.of(
            member, meter, new MaintenanceTimes(meter, snapshotDurations), callRules, health, replica.auth(), replica.alarms(), replica.meter(), replica.lessor(), replica.watches(),
            leases, localLeases, promotion, new StandbyMetrics(standby::status),
            new CertificateExpiry(own.certificates), new ProcessMetrics()));
    OutboundBudget outbound = new OutboundBudget(replica.ledger(), Math.max(OUTBOUND_BYTES_LEAST, Runtime.getRuntime().maxMemory() / OUTBOUND_SHARE), MemoryShares.ofProcess().networkBufferBytes(), System::nanoTime);
    all.add(outbound);
    all.add(diskReaders);
    all.add(own.repairs);
    all.add(new UsageMetrics(kernel.store(), replica.machine().quotas(), () -> current.get().usageMetricsPrefixes()));
    all.add(inbound);
    all.add(telemetry.metrics());
    all.add(load.admission());
    ServerMetrics metrics = new ServerMetrics(all, node::status);
    return new ClientPorts.Content(
        services, interceptors(node, callRules), meter, outbound, inbound, local, new Gateway(local::channel, threads.programs(), kernel.limits().maxMessageBytes(), new JsonParsing(load.interceptor())), health, () -> memberHealth.progressReport(own.repairs), metrics,
        () -> replica.members().view().clusterVersion(), entrance, capacity -> new ConnectionShares(replica.ledger(), capacity, load.admission(), access::userOf));
  }

  private List<ServerInterceptor> interceptors(RaftNode node, CallRules callRules) {
    AccessInterceptor permissions =
        new AccessInterceptor(access, () -> node.status().applied(), kernel.reads(), threads.timer(), kernel.limits().requestMillis(), config.auth().clientCertificates());
    Map<InterceptorOrder, ServerInterceptor> all = new EnumMap<>(InterceptorOrder.class);
    telemetry.addInterceptors(all, permissions);
    all.put(InterceptorOrder.LOAD, load.interceptor());
    OpenCallLimiter open = new OpenCallLimiter(replica.ledger(), MemoryShares.ofProcess().openCalls());
    all.put(InterceptorOrder.OPEN_CALLS, open.calls());
    all.put(InterceptorOrder.OPEN_STREAMS, open.streams());
    all.put(InterceptorOrder.RESPONSE_MEMORY, new AnswerLimits());
    all.put(InterceptorOrder.STANDBY, new StandbyInterceptor(standby));
    all.put(InterceptorOrder.CALL_RULES, callRules);
    all.put(InterceptorOrder.ACCESS, permissions);
    all.put(InterceptorOrder.HISTORY_HEADER, new HistoryHeader(() -> HistoryId.format(replica.members().history().id())));
    return InterceptorOrder.forGrpc(all);
  }

  private ServerServiceDefinition admin(Own own) {
    long startedMillis = ManagementFactory.getRuntimeMXBean().getStartTime();
    Description description =
        new Description(kernel, replica.members(), replica.alarms(), current, own.certificates, own.files, own.last, replica.lessor()::size, startedMillis, System::currentTimeMillis);
    reloader = new Reloader(current, own.certificates);
    return new AdminService(kernel, description, reloader, standby::status, own.repairs::report, threads.readers()).bindService();
  }

  Reloader reloader() {
    return reloader;
  }

  private BackupService backups(Own own, RandomGenerator random) {
    BackupService.ChainNews news =
        (chain, index) ->
            replica.members().view().members().keySet().stream().filter(id -> id != kernel.memberId()).forEach(id -> calls.keepLog(id, chain, index));
    BackupService.Workers workers = new BackupService.Workers(threads.senders(), threads.workers(), threads.timer());
    backups = new BackupService(kernel, own.state, own.chains, news, replica.members(), workers, random);
    return backups;
  }

  /** Lets go of what callers hold. */
  void closeBackups() {
    backups.close();
  }

  private Snapshots snapshots(RaftNode node) {
    return new Snapshots(() -> node.atPosition(replica::freeze), threads.senders(), snapshotDurations::record);
  }
}
