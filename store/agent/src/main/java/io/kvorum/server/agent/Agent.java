package io.kvorum.server.agent;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.kvorum.client.Address;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.health.HealthGrpc;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.BackupGrpc;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.server.agent.registration.RegistrationSettings;
import io.kvorum.server.agent.upstream.Seen;
import io.kvorum.server.agent.upstream.Upstream;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.base.Version;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.front.OutboundBudget;
import io.kvorum.server.kv.HistoryHeader;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.ProcessMetrics;
import io.kvorum.server.quota.PrefixText;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.tls.TlsException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * A running agent, composed of its parts.
 *
 * <p>Start: DNS is served, tokens and certificates are read, the copy begins to be read if there is to be one, the ports are bound, then the pod is registered as soon as it is ready. Until the
 * copy is there the cluster is asked. Stop: the registration is taken away, the ports are closed, calls under way have half a second, then the copy and the connections to the
 * cluster end. DNS stops last.
 */
final class Agent implements AutoCloseable {
  private static final Log LOG = Log.of(Agent.class);
  private static final long LOOK_MILLIS = 500;
  private static final Path PROC_NET = Path.of("/proc/net");

  private static final int TIMER_THREADS = 2;
  private static final long IDLE_SECONDS = 10;

  /** Reads that have waited for the copy; more are refused. */
  private static final int READS_MAX = 10_000;

  /** New connections whose user is being asked for; more are refused. */
  private static final int CHECKS_MAX = 1_024;

  /** Lower than a member's, because responses from the cluster need direct memory too. */
  private static final int OUTBOUND_CEILING_SHARE = 2;

  private final EventLoops loops = EventLoops.forClients(ProcessLimits.ofProcess().cores());
  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(TIMER_THREADS, Thread.ofPlatform().daemon().name("agent-timer-", 0).factory());
  final Duties duties = new Duties(DutyClock.SYSTEM, timer);
  private final ExecutorService checks = worker("agent-checks", CHECKS_MAX);
  private final ExecutorService readers = worker("agent-reads", READS_MAX);
  private final ExecutorService listings = worker("agent-targets", PrometheusTargets.WAITING_MAX);
  private final List<MetricSource> metrics = new ArrayList<>();
  private Optional<AgentFiles> files = Optional.empty();
  private ServiceDns dns;
  private Upstream upstream;
  private Seen shown;

  /** The way to the cluster for calls whose responses can be large. */
  private Channel budgeted;

  private Mirroring mirroring;
  private LocalPort own;
  private Discovery discovery;
  private AgentPorts ports;

  private Agent() {}

  private static ExecutorService worker(String name, int queue) {
    ThreadPoolExecutor worker =
        new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new ArrayBlockingQueue<>(queue), Thread.ofPlatform().daemon().name(name).factory());
    worker.allowCoreThreadTimeOut(true);
    return worker;
  }

  /**
   * Starts; returns when calls are taken.
   *
   * @throws IOException with a reason for its user
   */
  static Agent start(AgentSettings settings) throws IOException {
    Agent agent = new Agent();
    boolean started = false;
    try {
      agent.open(settings, new SecureRandom());
      started = true;
      return agent;
    } catch (TlsException refused) {
      throw new IOException(refused.getMessage(), refused);
    } finally {
      if (!started) {
        agent.end();
      }
    }
  }

  private void open(AgentSettings settings, RandomGenerator random) throws IOException, TlsException {
    LocalSettings local = settings.local();
    MirrorSettings mirror = settings.mirror();
    LOG.info(
        "starting a kvorum agent", "kvorum-version", Version.kvorum(), "endpoints", settings.upstream().members().stream().map(Address::authority).toList(),
        "credentials", settings.upstream().credentials().toString(), "listen-client-urls", local.clientUrls(), "listen-metrics-urls", local.metricsUrls(),
        "mirror", mirror == null ? List.of() : mirror.prefixes().stream().map(PrefixText::of).toList(), "stale-reads", mirror != null && mirror.staleReads(),
        "pid", ProcessHandle.current().pid());
    files = AgentFiles.open(settings);
    if (!settings.discovery().dns().listen().isEmpty()) {
      dns = new ServiceDns(settings.discovery(), files.flatMap(AgentFiles::savedDns), duties, random);
      metrics.add(dns);
    }
    LocalTokens tokens = local.tokenFile() == null ? null : new LocalTokens(local.tokenFile());
    if (tokens != null) {
      duties.every("local-tokens", LOOK_MILLIS, tokens::look);
    }
    upstream = Upstream.open(settings.upstream(), loops, duties, random);
    budgeted = ClientInterceptors.intercept(upstream.channel(), new UpstreamBudget(settings.upstream().answerBytesMax() / 2));
    shown = new Seen(upstream.history()::changed);
    upstream.history().onChange(shown::reset);
    mirroring = mirror == null ? null : Mirroring.start(mirror, files.orElseThrow(), budgeted, upstream, duties, random);
    UidCheck check = local.allowedUids() == null ? null : new UidCheck(local.allowedUids(), new PeerUids(PROC_NET), checks);
    LocalAccess access = new LocalAccess(tokens);
    MemoryShares shares = MemoryShares.ofProcess();
    OutboundBudget outbound = new OutboundBudget(
        new Ledger(), shares.unreadBytes(OutboundBudget.CONNECTION_BYTES), shares.heapBytes() / OUTBOUND_CEILING_SHARE, ProcessLimits.ofProcess().bufferBytes(), System::nanoTime);
    InboundBudget inbound = new InboundBudget(shares.requestBytes(), System::nanoTime);
    AgentHealth health = new AgentHealth(upstream.channel(), settings.upstream().loginTimeout(), () -> mirroring != null && mirroring.servesCutOff());
    metrics.addAll(List.of(upstream, access, outbound, inbound, duties, new ProcessMetrics()));
    CopyReads reads = null;
    if (mirroring != null) {
      reads = new CopyReads(mirroring.copy(), shown, mirroring.settings().staleReads(), upstream::connected, readers, System::nanoTime);
      metrics.addAll(List.of(mirroring.copy(), reads));
      mirroring.copy().whenForgotten(shown::reset);
    }
    Ranges ranges = new Ranges(budgeted, shown, reads);
    metrics.add(ranges);
    List<ServerServiceDefinition> services = services(budgeted, ranges, tokens, inbound, local);
    String name = "agent-" + Long.toHexString(random.nextLong());
    own = new LocalPort(name + "-own");
    Channel limited = ClientInterceptors.intercept(budgeted, new OwnResponseLimit());
    own.start(services(limited, new Ranges(limited, shown, reads), tokens, inbound, local), List.of(), null);
    discovery = Discovery.open(settings.discovery(), upstream.channel(), upstream::tlsFailed, loops, duties, random);
    metrics.add(discovery);
    if (dns != null) {
      dns.watch(own.channel());
    }
    PendingLogin pending = new PendingLogin(upstream::loginAccepted, System::nanoTime);
    List<ServerServiceDefinition> forClients = services.stream().map(service -> ServerInterceptors.intercept(service, pending)).toList();
    PrometheusTargets targets = new PrometheusTargets(own::channel, RegistrationSettings.withSlash(settings.discovery().services().prefix()), listings);
    ports = AgentPorts.open(local, loops, name, new AgentPorts.Content(forClients, access, check, outbound, inbound, health, discovery, targets, metrics));
    discovery.start();
  }

  private List<ServerServiceDefinition> services(Channel cluster, Ranges ranges, LocalTokens tokens, InboundBudget inbound, LocalSettings local) {
    Forwarding forwarding = new Forwarding(ClientInterceptors.intercept(cluster, new UpstreamRequestLimit(inbound)), shown);
    HistoryHeader history = new HistoryHeader(upstream.history()::id);
    return List.of(
        ServerInterceptors.intercept(forwarding.service(KVGrpc.getServiceDescriptor(), ranges.methods()), history),
        mirroring == null ? forwarding.service(WatchGrpc.getServiceDescriptor()) : ServerInterceptors.intercept(mirroring.copy().watches(shown::get, shown::revision), history),
        forwarding.service(LeaseGrpc.getServiceDescriptor()),
        local.advertisedUrl().map(forwarding::advertising).orElseGet(() -> forwarding.service(ClusterGrpc.getServiceDescriptor())),
        forwarding.service(MaintenanceGrpc.getServiceDescriptor()),
        forwarding.service(AuthGrpc.getServiceDescriptor(), Map.of("Authenticate", new LocalLogin(tokens, shown::get).method())),
        forwarding.service(LockGrpc.getServiceDescriptor()),
        forwarding.service(ElectionGrpc.getServiceDescriptor()),
        forwarding.service(HealthGrpc.getServiceDescriptor()),
        forwarding.service(AdminGrpc.getServiceDescriptor()),
        forwarding.service(BackupGrpc.getServiceDescriptor()),
        forwarding.service(TimesGrpc.getServiceDescriptor()),
        forwarding.service(UsageGrpc.getServiceDescriptor()),
        forwarding.service(QuotasGrpc.getServiceDescriptor()),
        forwarding.service(LoadGrpc.getServiceDescriptor()),
        forwarding.service(StandbyGrpc.getServiceDescriptor()),
        forwarding.service(ServerReflectionGrpc.getServiceDescriptor()),
        forwarding.service(io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor()),
        forwarding.service(LeasesGrpc.getServiceDescriptor()));
  }

  List<Integer> clientPorts() {
    return ports.clientPorts();
  }

  List<InetSocketAddress> dnsAddresses() {
    return dns.addresses();
  }

  List<Integer> metricsPorts() {
    return ports.metricsPorts();
  }

  void announceReady() {
    ports.announceReady();
  }

  /**
   * @param signal what ends it
   */
  void stopping(String signal) {
    LOG.info("received signal; shutting down", "signal", signal);
  }

  @Override
  public void close() {
    end();
    LOG.info("closed the agent");
  }

  /** Whatever has been opened, in reverse. */
  private void end() {
    duties.beginShutdown();
    if (discovery != null) {
      discovery.close();
    }
    if (dns != null) {
      dns.stopWatching();
    }
    if (own != null) {
      own.close();
    }
    if (ports != null) {
      ports.close();
    }
    if (mirroring != null) {
      mirroring.close();
    }
    files.ifPresent(AgentFiles::close);
    if (upstream != null) {
      upstream.close();
    }
    timer.shutdownNow();
    checks.shutdownNow();
    readers.shutdownNow();
    listings.shutdownNow();
    loops.close();
    if (dns != null) {
      dns.close();
    }
  }
}
