package io.kvorum.server.agent;

import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.base.Version;
import io.kvorum.server.config.Urls;
import io.kvorum.server.front.AccessRules;
import io.kvorum.server.front.ConnectionCheck;
import io.kvorum.server.front.DescriptorBudget;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.HealthEndpoints;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.front.HttpPort;
import io.kvorum.server.front.HttpRequest;
import io.kvorum.server.front.HttpResponse;
import io.kvorum.server.front.HttpRoutes;
import io.kvorum.server.front.InboundBudget;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.front.OutboundBudget;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.front.Redirects;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.kv.AnswerLimits;
import io.kvorum.server.kv.OpenCallLimiter;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.CallMeter;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Ledger;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/** Where the agent listens: gRPC and the gateway for callers of this machine, health and metrics for everybody. */
final class AgentPorts implements AutoCloseable {
  /** The cluster's own limit is smaller unless its users want it otherwise; {@link UpstreamRequestLimit} hears of it. */
  static final int REQUEST_BYTES_MAX = 16 << 20;

  private static final Log LOG = Log.of(AgentPorts.class);
  private static final int STREAMS_MAX = 10_000;
  private static final long KEEP_ALIVE_MIN_MILLIS = 5_000;
  private static final long KEEP_ALIVE_MILLIS = 7_200_000;
  private static final long KEEP_ALIVE_TIMEOUT_MILLIS = 20_000;
  private static final int PROBE_BYTES = 64 << 10;
  private static final long GRACE_MILLIS = 500;
  private static final GrpcPort.Bounds BOUNDS =
      new GrpcPort.Bounds(REQUEST_BYTES_MAX, MemoryShares.ofProcess().jsonBodyBytes(REQUEST_BYTES_MAX), STREAMS_MAX, KEEP_ALIVE_MIN_MILLIS, false, KEEP_ALIVE_MILLIS, KEEP_ALIVE_TIMEOUT_MILLIS, false);

  private final LocalSettings settings;
  private final EventLoops loops;
  private final LocalPort inside;
  private final HttpRoutes all = new HttpRoutes();
  private final List<GrpcPort> grpc = new ArrayList<>();
  private final List<HttpPort> http = new ArrayList<>();

  private AgentPorts(LocalSettings settings, EventLoops loops, LocalPort inside) {
    this.settings = settings;
    this.loops = loops;
    this.inside = inside;
  }

  /**
   * What is served.
   *
   * @param services gRPC
   * @param access who may call
   * @param check whose connections are taken; null for all
   * @param outbound bounds what callers have not taken
   * @param inbound bounds what they send
   * @param sources of metrics, beside the calls and the health checks
   */
  record Content(
      List<ServerServiceDefinition> services, LocalAccess access, ConnectionCheck check, OutboundBudget outbound, InboundBudget inbound, AgentHealth health, Discovery discovery, HttpHandler targets, List<MetricSource> sources) {}

  /**
   * Listens on all addresses, or on none.
   *
   * @param name of the way inside this process, unique in it
   * @throws IOException naming the address that is taken
   */
  static AgentPorts open(LocalSettings settings, EventLoops loops, String name, Content content) throws IOException {
    AgentPorts ports = new AgentPorts(settings, loops, new LocalPort(name));
    try {
      ports.listen(content);
      return ports;
    } catch (IOException | RuntimeException e) {
      ports.close();
      throw e;
    }
  }

  private void listen(Content content) throws IOException {
    CallMeter meter = new CallMeter(content.services, false);
    OpenCallLimiter open = new OpenCallLimiter(new Ledger(), MemoryShares.ofProcess().openCalls());
    List<ServerInterceptor> interceptors = List.of(content.access, new AnswerLimits(), open.streams(), open.calls());
    inside.start(content.services, interceptors, meter);
    HealthEndpoints health = new HealthEndpoints(content.health);
    List<MetricSource> sources = Stream.concat(content.sources.stream(), Stream.of(meter, health)).toList();
    HttpRoutes probes = new HttpRoutes();
    health.install(probes);
    HttpHandler scrape = (request, responder) -> responder.respond(scrape(sources, request));
    probes.route("/metrics", scrape);
    health.install(all);
    all.route("/metrics", scrape);
    all.route("/v3/", new Gateway(inside::channel, Executors.newVirtualThreadPerTaskExecutor(), REQUEST_BYTES_MAX));
    all.route("/v3", (request, responder) -> responder.respond(Redirects.to("/v3/", request)));
    all.get(LocalAccess.VERSION, request -> version());
    all.route("/prometheus/targets", content.targets);
    HttpHandler guarded = content.access.guarded(new AccessRules(List.of(), hosts(), all));
    DescriptorBudget descriptors = DescriptorBudget.ofThisProcess();
    EventLoops forClients = loops.limitedBy(descriptors.clientPorts());
    EventLoops forMetrics = loops.limitedBy(descriptors.metricsPorts());
    for (String url : settings.clientUrls()) {
      grpc.add(
          GrpcPort.open(
              Urls.bindAddress(url), forClients, content.services, interceptors, meter, guarded, PortTls.NONE, BOUNDS, content.outbound, content.inbound, content.check));
      if (Urls.isUnix(url)) {
        admit(((UnixDomainSocketAddress) Urls.bindAddress(url)).getPath());
      }
    }
    for (String url : settings.metricsUrls()) {
      http.add(HttpPort.open(Urls.bindAddress(url), forMetrics, content.discovery.withPodRoutes(probes), PortTls.NONE, PROBE_BYTES));
    }
  }

  /** A socket is its owner's alone, unless others are let in by name: then all may connect, and the check of the connection decides. */
  private void admit(Path socket) throws IOException {
    int owner = (int) Files.getAttribute(socket, "unix:uid");
    boolean others = settings.allowedUids() != null && !Set.of(owner).containsAll(settings.allowedUids());
    Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString(others ? "rw-rw-rw-" : "rw-------"));
  }

  /** Clients choose the gateway's path by this version. It is the agent's own, so that they can start during an outage. */
  private static HttpResponse version() {
    String minor = Version.ETCD.substring(0, Version.ETCD.lastIndexOf('.')) + ".0";
    return HttpResponse.ok("application/json", "{\"etcdserver\":\"" + Version.ETCD + "\",\"etcdcluster\":\"" + minor + "\",\"storage\":\"" + minor + "\"}");
  }

  private static HttpResponse scrape(List<MetricSource> sources, HttpRequest request) {
    MetricsText out = new MetricsText();
    sources.forEach(source -> source.collect(out));
    return HttpResponse.ok(MetricsText.CONTENT_TYPE, out.selected(request.query()));
  }

  /** Names under which a browser may ask, so that a page from elsewhere cannot (DNS rebinding). */
  private List<String> hosts() {
    Stream<String> own = Stream.concat(settings.clientUrls().stream(), settings.advertisedUrl().stream()).map(Urls::host);
    return Stream.concat(own, Stream.of("localhost", "127.0.0.1", "::1", "")).distinct().toList();
  }

  /** Ports of the URLs that have one, in the order of the settings. */
  List<Integer> clientPorts() {
    List<Integer> ports = new ArrayList<>();
    for (int i = 0; i < grpc.size(); i++) {
      if (!Urls.isUnix(settings.clientUrls().get(i))) {
        ports.add(grpc.get(i).address().getPort());
      }
    }
    return ports;
  }

  List<Integer> metricsPorts() {
    return http.stream().map(port -> port.address().getPort()).toList();
  }

  /** The lines that scripts wait for. */
  void announceReady() {
    LOG.info("ready to serve client requests");
    settings.clientUrls().forEach(url -> LOG.info("serving local clients", "traffic", "grpc+http", "address", Urls.address(url)));
  }

  /** Takes no new calls; those under way may end in half a second. */
  @Override
  public void close() {
    http.forEach(HttpPort::close);
    GrpcPort.closeAll(grpc, GRACE_MILLIS);
    inside.close();
  }
}
