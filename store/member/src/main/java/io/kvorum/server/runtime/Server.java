package io.kvorum.server.runtime;

import io.kvorum.client.ShellWords;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.segment.NewerFormatException;
import io.kvorum.raft.LogView;
import io.kvorum.raft.log.LogContradictionException;
import io.kvorum.raft.log.LogCorruptException;
import io.kvorum.raft.node.RemovedException;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.config.StartupLogFields;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.front.BindException;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.DirectoryCheck;
import io.kvorum.server.runtime.directory.FirstStart;
import io.kvorum.server.runtime.directory.StagedDirectory;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.StoreDamagedException;
import io.kvorum.server.runtime.directory.WalDamage;
import io.kvorum.server.runtime.directory.WalLocation;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * One running member, composed of all its parts.
 *
 * <p>Start:
 *
 * <ol>
 *   <li>the metrics URLs begin to report the progress ({@link ProgressPorts});
 *   <li>the files of an unfinished first start are removed ({@link FirstStart}), and a data directory of etcd is converted ({@link EtcdConversion});
 *   <li>the data directory and the WAL directory are opened and locked;
 *   <li>certificates are read, or made;
 *   <li>a member that has never had a leader checks that its ports are free ({@link StartingPorts});
 *   <li>their files prove that they belong together ({@link DirectoryCheck});
 *   <li>the genesis is read, or made from the flags and the other members, and made durable ({@link GenesisLoader});
 *   <li>store, log and state machine are opened ({@link Member}), and what the log knows to be committed begins to be applied;
 *   <li>a founder that has never had a leader is refused if one of its peers is etcd ({@link EtcdPeerGuard});
 *   <li>with the feature gate InitialCorruptCheck, a member that has data compares it with the others';
 *   <li>the ports are bound: a taken one refuses the start before anything was said to anybody, and a first start that has failed so far is undone;
 *   <li>consensus and the connections to the other members begin;
 *   <li>the member's name and client URLs are published through the log; then it has all that the cluster had when it started, is ready and lets clients in, who have waited in front of
 *       its ports until now; after a conversion it first compares its hash with the other members;
 *   <li>beside that runs a {@link WarmUp}, if one is wanted.
 * </ol>
 *
 * <p>A member that finds no quorum lets clients in all the same, {@value #PATIENCE_ELECTIONS} election timeouts after it has applied all that its log knows to be committed. One that has
 * never been published has no state of the cluster that it could show, and goes on waiting. So does one that has diverged.
 *
 * <p>Stop, in reverse: leadership is handed over, the ports are closed, consensus ends with everything applied, the files are closed.
 */
public final class Server implements AutoCloseable {
  private static final Log LOG = Log.of(Server.class);
  private static final long TRANSFER_MARGIN_MILLIS = 500;
  private static final int PATIENCE_ELECTIONS = 3;

  private final ServerConfig config;
  private final DataDirectory directory;
  final Member member;
  private final ClientPorts ports;
  private final WarmUp warmUp;
  private final Optional<String> rootPassword;
  private final CompletableFuture<Void> serving = new CompletableFuture<>();

  private Server(ServerConfig config, DataDirectory directory, Member member, ClientPorts ports, WarmUp warmUp, Optional<String> rootPassword) {
    this.config = config;
    this.directory = directory;
    this.member = member;
    this.ports = ports;
    this.warmUp = warmUp;
    this.rootPassword = rootPassword;
  }

  /** Reads the configuration file and the TLS files again, and logs the result. */
  public void reload() {
    member.clientServices.reloader.reloadAndLog();
  }

  /** Starts a member whose options never change. */
  public static Server start(ServerConfig config) throws StartException, IOException {
    return start(config, Optional.empty());
  }

  public static Server start(ServerConfig config, Optional<String> rootPassword) throws StartException, IOException {
    return start(new CurrentConfig(config, () -> new Parsed.Serve(config, List.of())), rootPassword);
  }

  /**
   * Starts a member; returns when it takes calls, though perhaps before there is a leader.
   *
   * @param rootPassword if present, no client is accepted before authentication is enabled and root has this password
   * @throws StartException with a reason for its user
   */
  public static Server start(CurrentConfig current, Optional<String> rootPassword) throws StartException, IOException {
    return start(current, rootPassword, DutyClock.SYSTEM);
  }

  /** @param clock drives the periodic duties, and gives log entries and backups their times */
  public static Server start(CurrentConfig current, Optional<String> rootPassword, DutyClock clock) throws StartException, IOException {
    try (ProgressPorts starting = ProgressPorts.begin(Activity.STARTING, System.getenv())) {
      return start(current, rootPassword, starting, Optional.empty(), clock);
    }
  }

  /** Starts a member again that was closed because its {@link #failure} was this damage, and repairs it meanwhile. */
  public static Server restart(CurrentConfig current, Optional<String> rootPassword, StoreDamagedException damage) throws StartException, IOException {
    ServerConfig config = current.get();
    if (config.cluster().forceNew() && !config.cluster().forceNewOnce() && config.cluster().forceNewToken().isEmpty()) {
      throw new StartException("cannot repair damaged data", damage.getMessage() + "; the repair needs a restart, which would drop all other members; start this member without --force-new-cluster");
    }
    if (!DataDirectory.isMember(config.dataDir())) {
      throw new StartException("data is damaged; replace this member", config.dataDir() + " was deleted while the member was running. Put it back, or " + StartException.REPLACE);
    }
    try (ProgressPorts starting = ProgressPorts.begin(Activity.STARTING, System.getenv())) {
      return start(current, rootPassword, starting, Optional.of(damage), DutyClock.SYSTEM);
    }
  }

  private static Server start(CurrentConfig current, Optional<String> rootPassword, ProgressPorts starting, Optional<StoreDamagedException> earlier, DutyClock clock) throws StartException, IOException {
    FirstStart firstStart = null;
    Server server = null;
    try {
      firstStart = new FirstStart(current.get().dataDir(), WalLocation.of(current.get()));
      firstStart.removeLeftovers();
      firstStart.releaseBlankWal();
      server = compose(current, rootPassword, starting, firstStart, earlier, clock);
      return server;
    } catch (BindException taken) {
      throw new StartException("failed to start", taken.getMessage());
    } catch (DataDirectory.RefusedException | LogContradictionException | NewerFormatException | WriteGuard.ReplacedException refused) {
      throw new StartException(refused);
    } catch (LogCorruptException damaged) {
      throw Member.damaged(damaged);
    } catch (LogView.DamagedException lost) {
      throw WalDamage.lostEntry(lost);
    } catch (AccessDeniedException denied) {
      throw new StartException("data directory refused", "cannot access data directory: " + denied.getMessage() + ": permission denied. If a start as another user, such as root, has"
          + " left files there, give the data directory and any --wal-dir back to this user: chown -R " + System.getProperty("user.name") + " " + ShellWords.quote(current.get().dataDir().toAbsolutePath()));
    } finally {
      if (server == null && firstStart != null) {
        firstStart.undo();
      }
    }
  }

  private static Server compose(CurrentConfig current, Optional<String> rootPassword, ProgressPorts starting, FirstStart firstStart, Optional<StoreDamagedException> earlier, DutyClock clock)
      throws StartException, IOException, DataDirectory.RefusedException {
    ServerConfig config = current.get();
    List<String> metricsUrls = config.listen().metricsUrls();
    metricsUrls.stream().filter(url -> !ServerTls.isHttps(url)).forEach(url -> starting.listenIfFree(url, PortTls.NONE));
    DataDirectory directory = open(config, starting);
    RepairLog repairs;
    ServerTls tls;
    try {
      logWarnings(config, directory);
      repairs = RepairLog.open(directory.member().resolve("repairs"), directory.guard(), clock::millis);
      starting.show(repairs);
      tls = ServerTls.open(config);
    } catch (StartException | IOException | RuntimeException e) {
      directory.close();
      throw e;
    }
    PeerNetwork network = network(config, tls);
    Member member = null;
    ClientPorts ports = null;
    StartingPorts early = new StartingPorts();
    try {
      metricsUrls.stream().filter(ServerTls::isHttps).forEach(url -> starting.listenIfFree(url, PortTls.only(tls.client())));
      if (directory.awaitsFirstLeader()) {
        early.open(config, network, starting::listensOn);
        Telemetry.requireAuditLog(config);
      }
      new DirectoryCheck(directory).beforeStart(config);
      directory.repairIdentity(repairs);
      Genesis genesis = new GenesisLoader(config, directory, network, firstStart).load();
      if (config.cluster().forceNew()) {
        genesis = ForcedCluster.prepare(config, genesis, directory, firstStart, network, early);
      }
      directory.identify(MemberIds.hex(genesis.clusterId()), MemberIds.hex(genesis.memberId()));
      LOG.info(
          "starting an etcd server", StartupLogFields.appendTo(config,
          "etcd-version", io.kvorum.server.base.Version.ETCD, "kvorum-version", io.kvorum.server.base.Version.kvorum(),
          "name", config.name(), "data-dir", config.dataDir().toString(), "cluster-id", MemberIds.hex(genesis.clusterId()),
          "local-member-id", MemberIds.hex(genesis.memberId()), "new-member", directory.isNew(), "force-new-cluster", config.cluster().forceNew(),
          "heartbeat-interval", config.limits().heartbeatMillis() + "ms", "election-timeout", config.limits().electionMillis() + "ms",
          "listen-peer-urls", config.listen().peerUrls(), "advertise-client-urls", config.cluster().advertiseClientUrls(),
          "listen-client-urls", config.listen().clientUrls(), "listen-metrics-urls", config.listen().metricsUrls(),
          "max-request-bytes", config.limits().maxRequestBytes(), "quota-backend-bytes", config.maintenance().configuredQuotaBytes(),
          "pid", ProcessHandle.current().pid()));
      member = Member.open(current, directory, genesis, network, starting.progress(), repairs, earlier, clock);
      if (!directory.isNew()) {
        member.etcdPeers.requireNone();
      }
      member.checks.compareAtStart(directory.isNew());
      early.close();
      member.peerPorts.listen(config.listen().peerUrls(), network);
      WarmUp warmUp = new WarmUp(config, directory.warmUp());
      if (!config.warmUpTime().isZero()) {
        member.content.health().awaitWarmUp(warmUp::isFinished);
      }
      member.requireWritable();
      starting.close();
      ports = ClientPorts.open(config, tls.client(), member.content);
      directory.logBegun();
      Server server = new Server(config, directory, member, ports, warmUp, rootPassword);
      server.begin();
      member.afterReplay(0, () -> starting.progress().leave(Activity.STARTING));
      return server;
    } catch (StartException | IOException | DataDirectory.RefusedException | RuntimeException e) {
      early.close();
      if (ports != null) {
        ports.close();
      }
      closeAll(member, network, directory);
      throw e;
    }
  }

  private static PeerNetwork network(ServerConfig config, ServerTls tls) {
    boolean fixedAddress = config.featureGates().get("SetMemberLocalAddr");
    return new PeerNetwork(tls, fixedAddress ? PeerNetwork.localAddress(config.cluster().advertisePeerUrls()) : null);
  }

  /** Refuses a conversion after which this member could not start, while etcd can still use the directory. */
  private static void requireStartable(ServerConfig config, ProgressPorts starting, List<String> peerUrls) throws StartException {
    Member.tokens(config, null);
    try (PeerNetwork network = network(config, ServerTls.open(config));
        StartingPorts ports = new StartingPorts()) {
      ports.open(config, network, starting::listensOn);
      Telemetry.requireAuditLog(config);
      EtcdPeerGuard.requireNone(network.etcdProbe(), peerUrls);
    } catch (IOException taken) {
      throw new StartException("failed to start", taken.getMessage());
    }
  }

  private static void closeAll(Member member, PeerNetwork network, DataDirectory directory) throws IOException {
    if (member != null) {
      member.close();
    }
    network.close();
    directory.close();
  }

  private static DataDirectory open(ServerConfig config, ProgressPorts starting) throws StartException, IOException, DataDirectory.RefusedException {
    HaltingFailPoint failPoint = HaltingFailPoint.of(System.getenv(HaltingFailPoint.VARIABLE));
    new EtcdConversion(config, urls -> requireStartable(config, starting, urls), path -> path.toFile().getUsableSpace(), failPoint, starting.progress()).runIfNeeded();
    if (!config.cluster().existing()) {
      StagedDirectory.requireNoUnfinished(config.dataDir());
    }
    return DataDirectory.open(config.dataDir(), WalLocation.of(config));
  }

  private static void logWarnings(ServerConfig config, DataDirectory directory) throws IOException {
    for (String name : directory.strangers()) {
      LOG.warn("found invalid file under data directory", "filename", name, "data-dir", config.dataDir().toString());
    }
    for (String warning : directory.warnings()) {
      LOG.warn("the data directory needs attention", "warning", warning);
    }
  }

  private void begin() throws IOException {
    member.start();
    LOG.info(
        "now serving peer/client/metrics",
        "local-member-id", MemberIds.hex(member.id()), "initial-advertise-peer-urls", config.cluster().advertisePeerUrls(),
        "listen-peer-urls", config.listen().peerUrls(), "advertise-client-urls", config.cluster().advertiseClientUrls(),
        "listen-client-urls", config.listen().clientUrls(), "listen-metrics-urls", config.listen().metricsUrls());
    member.afterReplay(0, () -> member.announcer.publish(config.name(), config.cluster().advertiseClientUrls())
        .thenCompose(published -> member.checks.verifyConversion()).thenCompose(verified -> requireAuth()).thenRun(this::ready));
    member.consensus.lostData.admitted().thenRun(() -> member.afterReplay(PATIENCE_ELECTIONS * (long) config.limits().electionMillis(), this::letInWithoutQuorum));
    warmUp.start();
  }

  private CompletableFuture<Void> requireAuth() {
    if (rootPassword.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    // A standby has the users of its source until it is promoted.
    CompletableFuture<Void> writable = member.services.standby.whenWritable();
    boolean standby = !writable.isDone();
    CompletableFuture<Void> established = writable.thenCompose(now -> member.requiredAuth().establish(rootPassword.get()));
    return standby ? CompletableFuture.completedFuture(null) : established;
  }

  private void letInWithoutQuorum() {
    boolean unprotected = rootPassword.isPresent() && !member.requiredAuth().isEnabled() && !member.services.standby.isStandby();
    if (!member.content.entrance().isOpen() && member.announcer.wasPublished() && member.checks.verified.isDone() && !unprotected) {
      LOG.warn("not announced to the cluster yet; serving only requests that need no quorum", "local-member-id", MemberIds.hex(member.id()));
      member.content.entrance().open();
    }
  }

  private void ready() {
    member.content.entrance().open();
    ports.announceReady();
    serving.complete(null);
  }

  /** Completes when this member has been published and lets clients in. */
  public CompletableFuture<Void> serving() {
    return serving;
  }

  public Duties duties() {
    return member.consensus.context.threads().duties();
  }

  public long memberId() {
    return member.id();
  }

  /** Completes with what ended this member by itself, else never. */
  public CompletableFuture<Throwable> failure() {
    return member.consensus.failure;
  }

  /** Whether that was the removal from the cluster. */
  public boolean isRemoved(Throwable cause) {
    return cause instanceof RemovedException;
  }

  @Override
  public void close() {
    handOver();
    ports.close();
    member.close();
    warmUp.close();
    try {
      directory.close();
    } catch (IOException e) {
      LOG.warn("data directory not closed cleanly", "error", e.getMessage());
    }
    LOG.info("closed etcd server", "name", config.name(), "data-dir", config.dataDir().toString());
  }

  /** How long a voluntary full collection may stop this member. Only an idle member that leads no other voter can afford more than an election timeout. */
  public long pauseLimitMillis(boolean idle) {
    var status = member.consensus.status();
    boolean leadsOthers = status.isLeader() && status.membership().voters().size() > 1;
    return idle && !leadsOthers ? Long.MAX_VALUE : config.limits().electionMillis() - 2L * config.limits().heartbeatMillis();
  }

  /** A leader that goes away moves leadership first, so that the others need no election; an election timeout at most. */
  private void handOver() {
    var status = member.consensus.status();
    if (!status.isLeader() || status.membership().voters().size() < 2) {
      LOG.info("skipped leadership transfer; local server is not leader or has no other voters", "local-member-id", MemberIds.hex(member.id()));
      return;
    }
    long started = System.nanoTime();
    try {
      boolean moved = member.consensus.node.transferLeadership(0).get(config.limits().electionMillis() + TRANSFER_MARGIN_MILLIS, TimeUnit.MILLISECONDS);
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started);
      if (moved) {
        LOG.info("leadership transfer finished", "local-member-id", MemberIds.hex(member.id()), "took-ms", millis);
      } else {
        LOG.warn("leadership transfer failed", "local-member-id", MemberIds.hex(member.id()), "took-ms", millis);
      }
    } catch (TimeoutException | ExecutionException e) {
      LOG.warn("leadership transfer failed", "local-member-id", MemberIds.hex(member.id()), "error", String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
