package io.kvorum.server.runtime;

import io.grpc.ServerInterceptor;
import io.kvorum.client.HistoryId;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.auth.AccessInterceptor;
import io.kvorum.server.auth.LegacyAccess;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.front.AcceptGate;
import io.kvorum.server.front.ConnectionShares;
import io.kvorum.server.front.HealthEndpoints;
import io.kvorum.server.front.OutboundBudget;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kv.AnswerLimits;
import io.kvorum.server.kv.CallRules;
import io.kvorum.server.kv.HistoryHeader;
import io.kvorum.server.kv.LeaderlessStreams;
import io.kvorum.server.kv.OpenCallLimiter;
import io.kvorum.server.load.JsonParsing;
import io.kvorum.server.metrics.CallMeter;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.ProcessMetrics;
import io.kvorum.server.standby.FirstSeedInterceptor;
import io.kvorum.server.standby.StandbyInterceptor;
import io.kvorum.server.standby.StandbyMetrics;
import io.kvorum.server.usage.UsageMetrics;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** What the client ports have around the gRPC services: interceptors, health checks and metrics. */
final class ClientFront {
  private final MemberContext member;
  private final Kernel kernel;
  private final Replica replica;
  private final RaftNode node;
  private final Services shared;
  private final ClientServices services;
  private final ClientServices.Own own;
  private final AcceptGate entrance = new AcceptGate();
  private final CallRules callRules;
  private final MemberHealth memberHealth;
  private final HealthEndpoints health;
  private final CallMeter meter;
  private final OutboundBudget outbound;

  private ClientFront(
      MemberContext member, Services shared, ClientServices services, ClientServices.Own own) {
    this.member = member;
    this.shared = shared;
    this.services = services;
    this.own = own;
    kernel = member.kernel();
    replica = member.replica();
    node = member.node();
    LeaderlessStreams streams =
        new LeaderlessStreams(node::status)
            .start(member.threads().duties(), kernel.limits().electionMillis());
    callRules = new CallRules(node::status, kernel.store()::isReplacingIndex, streams);
    memberHealth =
        new MemberHealth(
            kernel,
            replica.members(),
            replica.alarms(),
            entrance::isOpen,
            node::stall,
            own.progress());
    health = new HealthEndpoints(memberHealth).checkProgress();
    meter = new CallMeter(services.definitions, member.current().get().http().extensiveMetrics());
    long total = MemoryShares.ofProcess().unreadBytes(2 * OutboundBudget.CONNECTION_BYTES);
    long ceiling = MemoryShares.ofProcess().networkBufferBytes();
    long buffers = ProcessLimits.ofProcess().bufferBytes();
    outbound = new OutboundBudget(replica.ledger(), total, ceiling, buffers, System::nanoTime);
  }

  /** Returns all that the client ports serve. The sources add the metrics of the lower layers. */
  static ClientPorts.Content content(
      MemberContext member,
      Services shared,
      ClientServices services,
      ClientServices.Own own,
      List<MetricSource> sources) {
    return new ClientFront(member, shared, services, own).content(sources);
  }

  private ClientPorts.Content content(List<MetricSource> sources) {
    return new ClientPorts.Content(
        services.definitions,
        interceptors(),
        meter,
        outbound,
        shared.inbound,
        services.local,
        new Gateway(
            services.local::channel,
            member.threads().programs(),
            kernel.limits().maxMessageBytes(),
            replica.ledger(),
            new JsonParsing(shared.load.interceptor())),
        health,
        () -> memberHealth.progressReport(own.repairs()),
        new ServerMetrics(Stream.concat(sources.stream(), metrics()).toList(), kernel.raft()),
        () -> replica.members().view().clusterVersion(),
        entrance,
        this::connections);
  }

  private ConnectionShares connections(long capacity) {
    return new ConnectionShares(
        replica.ledger(), capacity, shared.load.admission(), shared.access::userOf);
  }

  private Stream<MetricSource> metrics() {
    CurrentConfig current = member.current();
    return Stream.of(
        new MemberMetrics(
            kernel,
            replica.members(),
            current.get().featureGates(),
            replica.calls()::leaderChanges),
        meter,
        new MaintenanceTimes(meter, services.snapshotDurations),
        callRules,
        health,
        replica.auth(),
        replica.alarms(),
        replica.meter(),
        replica.lessor(),
        replica.watches(),
        shared.leases,
        shared.localLeases,
        shared.promotion,
        new StandbyMetrics(shared.standby::status),
        new CertificateExpiry(own.certificates()),
        new ProcessMetrics(),
        outbound,
        services.diskReaders,
        own.repairs(),
        new UsageMetrics(
            kernel.store(), replica.machine().quotas(), () -> current.get().usageMetricsPrefixes()),
        shared.inbound,
        member.telemetry().metrics(),
        shared.load.admission());
  }

  private List<ServerInterceptor> interceptors() {
    AccessInterceptor permissions =
        new AccessInterceptor(
            shared.access,
            () -> kernel.raft().get().applied(),
            kernel.reads(),
            member.threads().timer(),
            kernel.limits().requestMillis(),
            member.current().get().auth().clientCertificates());
    Map<InterceptorOrder, ServerInterceptor> all = new EnumMap<>(InterceptorOrder.class);
    member.telemetry().addInterceptors(all, permissions);
    all.put(InterceptorOrder.LOAD, shared.load.interceptor());
    var open = new OpenCallLimiter(replica.ledger(), MemoryShares.ofProcess().openCalls());
    all.put(InterceptorOrder.OPEN_CALLS, open.calls());
    all.put(InterceptorOrder.OPEN_STREAMS, open.streams());
    all.put(InterceptorOrder.RESPONSE_MEMORY, new AnswerLimits());
    all.put(InterceptorOrder.STANDBY, new StandbyInterceptor(shared.standby));
    all.put(InterceptorOrder.CALL_RULES, callRules);
    all.put(
        InterceptorOrder.FIRST_SEED,
        new FirstSeedInterceptor(
            shared.standby, member.current().get().auth().clientCertificates()));
    all.put(
        InterceptorOrder.LEGACY_ACCESS,
        new LegacyAccess(() -> member.current().get().admitsLegacyCalls()));
    all.put(InterceptorOrder.ACCESS, permissions);
    all.put(
        InterceptorOrder.HISTORY_HEADER,
        new HistoryHeader(() -> HistoryId.format(replica.members().history().id())));
    return InterceptorOrder.forGrpc(all);
  }
}
