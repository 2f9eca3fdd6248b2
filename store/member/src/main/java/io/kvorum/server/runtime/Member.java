package io.kvorum.server.runtime;

import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.admin.Certificates;
import io.kvorum.server.admin.DataFiles;
import io.kvorum.server.auth.OwnProposals;
import io.kvorum.server.auth.RequiredAuth;
import io.kvorum.server.auth.SimpleTokens;
import io.kvorum.server.auth.TokenOptions;
import io.kvorum.server.auth.Tokens;
import io.kvorum.server.backup.service.ChainMarks;
import io.kvorum.server.backup.service.MemberState;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.GoSyntax;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.logging.Logging;
import io.kvorum.server.maintenance.DutyProgress;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.maintenance.Scrubber;
import io.kvorum.server.maintenance.WalRepairMonitor;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.peer.PeerTransport;
import io.kvorum.server.peer.SlowLeaderMonitor;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.StoreDamagedException;
import io.kvorum.server.runtime.directory.WalDamage;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Composes the parts of a member without its client ports, and starts and closes them in order. */
final class Member implements AutoCloseable {
  private static final long LOCK_CHECK_MILLIS = 500;
  private static final long PROGRESS_MILLIS = 60_000;
  private static final long UNAPPLIED_ENTRIES_MAX = 1_000;

  private final Genesis genesis;
  private final PeerNetwork network;
  private final MemberResources opened;
  private final WalRepairMonitor walRepair;
  private final Scrubber scrubber;
  private final DutyProgress progress;
  private final SlowLeaderMonitor slowLeader;
  final Consensus consensus;
  final Services services;
  final ContentChecks checks;
  final Announcer announcer;
  final EtcdPeerGuard etcdPeers;
  final ClientServices clientServices;
  final ClientPorts.Content content;
  final PeerPorts peerPorts;

  private Member(
      CurrentConfig current, Genesis genesis, PeerNetwork network, MemberResources opened)
      throws IOException, StartException {
    this.genesis = genesis;
    this.network = network;
    this.opened = opened;
    ServerConfig config = current.get();
    DataDirectory directory = opened.directory();
    SegmentedLog log = opened.log();
    // Many threads share it, and the ids that they draw must differ between members and starts.
    Random random = new Random();
    progress = new DutyProgress(directory.member().resolve("duties"), directory.guard());
    SimpleTokens simple =
        new SimpleTokens(
            opened.ledger(),
            System::nanoTime,
            config.auth().tokenTtlSeconds(),
            new SecureRandom(),
            log.last().index());
    Tokens tokens = tokens(config, simple);
    consensus = new Consensus(current, genesis, network, opened, simple, random);
    // Not earlier, because the damage that a forced start gives up must not count as repaired.
    walRepair = new WalRepairMonitor(log, WalDamage.STATE_COPY, opened.repairs());
    MemberContext context = consensus.context;
    PeerTransport transport = consensus.transport;
    slowLeader = new SlowLeaderMonitor(consensus.node, transport, opened.disk().recentFsyncs);
    services =
        new Services(context, tokens, transport, slowLeader, directory.member().resolve("standby"));
    checks = new ContentChecks(consensus, services, network, opened);
    // No client can renew a lease before then.
    services.leases.holdUntil(checks.verified);
    announcer = new Announcer(consensus, services.standby);
    etcdPeers =
        new EtcdPeerGuard(
            network.etcdProbe(),
            consensus.replica.members(),
            genesis.memberId(),
            this::isFounding,
            id -> transport.connectedMillis(id) >= 0);
    scrubber = new Scrubber(opened.store(), progress);
    ClientServices.Own own = own(config.name());
    clientServices = new ClientServices(context, services, own, random);
    List<MetricSource> sources =
        List.of(
            opened.disk(),
            transport.metrics(),
            consensus.proposals,
            consensus.reads,
            own.space(),
            slowLeader,
            scrubber,
            opened.threads().duties());
    content = ClientFront.content(context, services, clientServices, own, sources);
    peerPorts = new PeerPorts(consensus, services, own.chains(), etcdPeers);
  }

  /**
   * Opens everything, and begins to apply what is committed already. No port is open yet.
   *
   * @throws StartException when data is damaged
   */
  static Member open(
      CurrentConfig current,
      DataDirectory directory,
      Genesis genesis,
      PeerNetwork network,
      WorkProgress progress,
      RepairLog repairs,
      Optional<StoreDamagedException> earlier,
      DutyClock clock)
      throws StartException, IOException {
    try {
      var opened =
          MemberResources.open(
              current.get(), directory, genesis, network, progress, repairs, earlier, clock);
      Member member;
      try {
        member = new Member(current, genesis, network, opened);
      } catch (Throwable failure) {
        opened.abandon();
        throw failure;
      }
      member.consensus.node.replay();
      return member;
    } catch (StoreCorruptException damaged) {
      throw damaged(
          new IOException(
              damaged.getMessage()
                  + ". If no other member and no backup has the data, save the intact keys with"
                  + " kvorum export --skip-damaged",
              damaged));
    }
  }

  /** Call it as late as possible, because the store creates its first files meanwhile. */
  void requireWritable() throws StartException {
    try {
      opened.store().requireWritable();
    } catch (IOException e) {
      String advice =
          e.getCause() instanceof LinkageError && Runtime.version().feature() > 25
              ? "Java " + Runtime.version().feature() + " may be unsuitable, so try Java 25"
              : "check that the file system is writable and supports mmap";
      throw new StartException(
          "cannot create a segment file",
          opened.directory().store() + ": " + e.getMessage() + "; " + advice);
    }
  }

  static StartException damaged(IOException damage) {
    return new StartException(
        "data is damaged; replace this member",
        damage.getMessage() + ". Put the file back if it was moved, or " + StartException.REPLACE);
  }

  static Tokens tokens(ServerConfig config, SimpleTokens simple) throws StartException {
    String flag = config.auth().token();
    try {
      return TokenOptions.isJwt(flag)
          ? TokenOptions.jwt(flag, GoSyntax::duration, () -> System.currentTimeMillis() / 1_000)
          : simple;
    } catch (IllegalArgumentException unusable) {
      throw new StartException("cannot use --auth-token", unusable.getMessage());
    }
  }

  private ClientServices.Own own(String name) throws IOException {
    DataDirectory directory = opened.directory();
    SegmentedLog log = opened.log();
    return new ClientServices.Own(
        new Certificates(network.tls().files().client(), network.tls().files().peer()),
        new DataFiles(directory.store(), directory.log()),
        log::last,
        new MemberState(opened.store(), consensus.node, log, genesis.toProto().toByteArray(), name),
        new ChainMarks(
            directory.member().resolve("chains"),
            directory.guard(),
            log.holds(),
            opened.threads().duties().clock()::millis,
            opened.threads().workers()),
        opened.progress(),
        opened.repairs(),
        consensus.space.shortage,
        slowLeader);
  }

  /**
   * Every leader begins its term with an entry, so a log without entries has never had a leader.
   */
  private boolean isFounding() {
    if (!checks.verified.isDone()) {
      // The log has the entries of etcd's leaders, but only Kvorum announces a feature level.
      return consensus.replica.members().view().members().values().stream()
          .allMatch(member -> member.featureLevel() == 0);
    }
    boolean founder = genesis.founders().stream().anyMatch(member -> member.id() == id());
    SegmentedLog log = opened.log();
    return founder && !announcer.wasPublished() && log.lastIndex() < log.firstIndex();
  }

  /** Starts consensus, the connections to the peers, and the background work. */
  void start() {
    Duties duties = opened.threads().duties();
    var disk = opened.threads().scrubber();
    consensus.replica.watches().start();
    consensus.proposals.start(duties);
    consensus.space.start(duties, disk);
    services.leases.start(duties);
    consensus.transport.start(consensus.node, genesis.contacts(), consensus.snapshots);
    consensus.replica.members().listen(consensus.transport);
    consensus.node.start();
    walRepair.start(consensus.node::repairStatus, duties, disk);
    Duties.Task checkLock = () -> opened.directory().stopIfReplaced(consensus.failure::complete);
    duties.every("directory-lock", disk, LOCK_CHECK_MILLIS, LOCK_CHECK_MILLIS, checkLock);
    duties.every("revision-times", disk, 0, 1_000, consensus.saveTimes);
    duties.every("duty-progress", disk, PROGRESS_MILLIS, PROGRESS_MILLIS, progress::save);
    scrubber.start(duties, disk);
    duties.every(
        "set-aside", disk, 0, 1_000, () -> opened.storeRepairs().setAside.trim(opened.store()));
    etcdPeers.watch(duties, consensus.failure::complete);
    announcer.start();
    MemberContext context = consensus.context;
    context.current().listen(() -> Logging.show(context.current().get().log().level()));
    var work = new PeriodicWork(context, checks.periodic(), services.standby::isStandby, progress);
    afterReplay(0, work::start);
    services.standby.start(duties);
    duties.every(
        "slow-leader",
        duties.timer(),
        0,
        1_000,
        () -> slowLeader.tick(context.current().get().handsOver(), canLead()));
  }

  private boolean canLead() {
    return consensus.node.stall().isEmpty()
        && consensus.status().commit() - consensus.status().applied() <= UNAPPLIED_ENTRIES_MAX
        && opened.repairs().problems().isEmpty()
        && consensus.space.measure().headroomBytes() >= 0
        && !consensus.replica.alarms().isActive(AlarmType.CORRUPT, id());
  }

  /** Runs the task so long after all is applied that the log knew to be committed at the start. */
  void afterReplay(long millis, Runnable task) {
    var timer = opened.threads().timer();
    var _ =
        consensus.node.atPosition(position -> timer.schedule(task, millis, TimeUnit.MILLISECONDS));
  }

  RequiredAuth requiredAuth() {
    MemberContext context = consensus.context;
    return new RequiredAuth(
        consensus.replica.auth(),
        new OwnProposals(opened.telemetry().ofMember(consensus.proposals)),
        context.current().get().auth().bcryptCost(),
        opened.threads().passwords(),
        opened.threads().timer());
  }

  long id() {
    return genesis.memberId();
  }

  @Override
  public void close() {
    opened.threads().duties().beginShutdown();
    opened.storeRepairs().stop();
    services.standby.close();
    consensus.proposals.close();
    services.leases.close();
    clientServices.backups.close();
    consensus.replica.watches().close();
    consensus.node.close();
    MemberResources.closeQuietly(consensus.saveTimes::run, progress::save);
    consensus.transport.close();
    consensus.received.close();
    peerPorts.close();
    MemberResources.closeQuietly(opened.store());
    opened.threads().close();
    network.close();
    opened.telemetry().close();
  }
}
