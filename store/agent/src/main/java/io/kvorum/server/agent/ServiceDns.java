package io.kvorum.server.agent;

import io.grpc.Channel;
import io.kvorum.server.agent.dns.DnsServer;
import io.kvorum.server.agent.dns.DnsSettings;
import io.kvorum.server.agent.dns.WatchedServices;
import io.kvorum.server.agent.saved.SavedState;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The DNS server and its services. The agent may resolve the cluster's own host names through this
 * server, so it opens before all other parts of the agent and closes after them.
 */
final class ServiceDns implements MetricSource, AutoCloseable {
  private static final Log LOG = Log.of(ServiceDns.class);
  private static final Duration FIRST_READ_WAIT = Duration.ofSeconds(10);

  private final boolean forwards;
  private final WatchedServices services;
  private final DnsServer server;

  /**
   * Starts the server.
   *
   * @throws IOException if an address cannot be bound
   */
  ServiceDns(
      DiscoverySettings settings, Optional<SavedState> saved, Duties duties, RandomGenerator random)
      throws IOException {
    forwards = !settings.dns().forward().isEmpty();
    services = new WatchedServices(settings.services(), saved, duties, random);
    try {
      server = DnsServer.open(settings.dns(), services);
    } catch (IOException e) {
      services.close();
      throw e;
    }
    LOG.info(
        "serving DNS",
        "addresses",
        server.addresses(),
        "domain",
        settings.dns().domain(),
        "prefix",
        settings.services().prefix(),
        "forward",
        settings.dns().forward().stream().map(DnsSettings::text).toList());
  }

  /**
   * Starts to watch the services through the agent's own API, which uses the local copy.
   *
   * <p>A program starts when the agent's health check passes, and many programs resolve a name only
   * once. So an agent that is the system's resolver waits for the services, but not for an outage.
   */
  void watch(Channel local) {
    services.start(local);
    if (forwards) {
      try {
        services.awaitKnown(FIRST_READ_WAIT);
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Stops watching. The server keeps serving the last records. */
  void stopWatching() {
    services.close();
  }

  List<InetSocketAddress> addresses() {
    return server.addresses();
  }

  @Override
  public void collect(MetricsText out) {
    services.collect(out);
    server.collect(out);
  }

  @Override
  public void close() {
    server.close();
  }
}
