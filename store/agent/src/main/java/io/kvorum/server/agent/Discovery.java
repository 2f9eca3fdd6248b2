package io.kvorum.server.agent;

import io.grpc.Channel;
import io.kvorum.server.agent.registration.ControlSocket;
import io.kvorum.server.agent.registration.PodLifecycle;
import io.kvorum.server.agent.registration.Registrar;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.HttpHandler;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * The pod's registration. Opened before the agent's ports, so that what is wrong ends the start; started behind them, so that nobody finds a pod whose agent does not serve;
 * the first to be closed, so that the entry has gone before anything else stops.
 */
final class Discovery implements MetricSource, AutoCloseable {
  private static final Log LOG = Log.of(Discovery.class);

  private final List<MetricSource> sources = new ArrayList<>();
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final List<Runnable> starts = new ArrayList<>();
  private final ReadinessLatch latch;
  /** It is set before the poller starts and the ports open. */
  private Optional<PodLifecycle> pod = Optional.empty();

  private Discovery(ReadinessLatch latch) {
    this.latch = latch;
  }

  /**
   * Opens what there is to be.
   *
   * @throws IOException for a socket that cannot be had
   */
  static Discovery open(DiscoverySettings settings, Channel upstream, BooleanSupplier tlsFailed, EventLoops loops, Duties duties, RandomGenerator random) throws IOException {
    Discovery discovery = new Discovery(new ReadinessLatch(Path.of(settings.controlSocket() + ".served"), Thread::startVirtualThread));
    try {
      discovery.openRegistration(settings, upstream, tlsFailed, loops, duties, random);
      duties.every("readiness-marker", Thread::startVirtualThread, 5_000, 5_000, discovery.latch::restore);
      return discovery;
    } catch (IOException | RuntimeException e) {
      discovery.close();
      throw e;
    }
  }

  private void openRegistration(DiscoverySettings settings, Channel upstream, BooleanSupplier tlsFailed, EventLoops loops, Duties duties, RandomGenerator random) throws IOException {
    if (settings.registration() == null) {
      return;
    }
    Registrar registrar = new Registrar(upstream, settings.registration(), loops, duties, random);
    ControlSocket control = ControlSocket.open(settings.controlSocket(), registrar);
    parts.push(control);
    duties.every("control-socket", Thread::startVirtualThread, 5_000, 5_000, control::restore);
    parts.push(registrar);
    sources.add(registrar);
    starts.add(registrar::start);
    if (settings.pod().isPresent()) {
      pod = Optional.of(new PodLifecycle(settings.pod().get(), registrar, tlsFailed, Path.of(settings.controlSocket() + ".ready")));
      duties.every("pod-readiness", Thread::startVirtualThread, 1_000, 1_000, () -> pod.orElseThrow().poll(duties.clock().nanoTime()));
      parts.push(() -> duties.cancel("pod-readiness"));
    }
    LOG.info(
        "registering this pod when it is ready", "key", settings.registration().key().toStringUtf8(), "address", settings.registration().endpoint().address(),
        "readiness", settings.registration().readiness(), "ttl-seconds", settings.registration().ttlSeconds(), "control-socket", settings.controlSocket());
  }

  HttpHandler withPodRoutes(HttpHandler health) {
    HttpHandler latched = latch.around(health);
    return pod.map(one -> one.around(latched)).orElse(latched);
  }

  /** Begins to register. */
  void start() {
    starts.forEach(Runnable::run);
  }

  @Override
  public void collect(MetricsText out) {
    sources.forEach(source -> source.collect(out));
  }

  /** The registration first: within its bound the cluster has confirmed that the entry is gone. */
  @Override
  public void close() {
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (Exception e) {
        LOG.warn("cannot stop service discovery cleanly", "reason", e.getMessage());
      }
    }
  }
}
