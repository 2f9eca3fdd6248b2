package io.kvorum.server.agent.probe;

import io.kvorum.server.duty.Duties;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/** Runs the application's probes, one at a time, and reports when its readiness changes. */
public final class ReadinessMonitor implements AutoCloseable {
  private static final Log LOG = Log.of(ReadinessMonitor.class);

  /** Between two successes, each reason for a failure is logged once, up to this many reasons. */
  private static final int LOGGED_REASONS_MAX = 8;

  private static final long PORT_CHECK_MILLIS = 1_000;
  private static final String DUTY = "readiness-probe";

  /** Is called by one thread at a time, and must not block. */
  public interface Listener {
    /** The application has become ready. */
    void ready();

    /** The application is no longer ready. */
    void notReady(String reason);

    /** A probe has failed, whether or not that changes the readiness. */
    void probeFailed();
  }

  private final ReadinessState state;
  private final Prober prober;
  private final Duties duties;
  private final Listener listener;
  private volatile boolean closed;
  private final Set<String> loggedReasons = new HashSet<>();

  /**
   * Creates a monitor that has not started yet.
   *
   * @param registeredHost the host at which the application is registered
   * @param loops the network threads, which outlive the monitor
   */
  public ReadinessMonitor(
      ReadinessSettings settings,
      String registeredHost,
      EventLoops loops,
      Duties duties,
      Listener listener) {
    this.state = new ReadinessState(settings);
    this.prober = new Prober(registeredHost, loops, duties.clock()::nanoTime);
    this.duties = duties;
    this.listener = listener;
  }

  /** Starts to probe. Initial delays count from this call. */
  public void start() {
    if (state.isReady()) {
      listener.ready();
    } else {
      long origin = duties.clock().nanoTime();
      duties.repeat(
          DUTY,
          Thread::startVirtualThread,
          0,
          PORT_CHECK_MILLIS,
          () -> step(duties.clock().nanoTime() - origin));
    }
  }

  /** Returns the pause before the next step, in milliseconds. */
  private long step(long nanos) throws InterruptedException {
    if (closed || state.next().isEmpty()) {
      close();
      return 0;
    }
    long dueMillis = Math.ceilDiv(state.dueNanos() - nanos, 1_000_000);
    if (dueMillis <= 0) {
      probe(state.next().orElseThrow(), nanos);
    } else if (state.isReady() && dueMillis > PORT_CHECK_MILLIS) {
      checkPort();
      return state.isReady() ? PORT_CHECK_MILLIS : 0;
    }
    return Math.max(0, dueMillis);
  }

  /**
   * The kubelet sees a container exit, and does not wait for its probes to fail. The agent sees the
   * probed port close instead, if that port is in its own network namespace.
   */
  private void checkPort() {
    int port = state.next().orElseThrow().target().port();
    try {
      state.recordPort(ListeningPorts.isOpen(port));
      if (!state.isReady()) {
        listener.notReady("port " + port + " has closed, so the application has exited");
      }
    } catch (IOException unreadable) {
      LOG.debug("cannot list the open ports", "error", unreadable.toString());
    }
  }

  private void probe(ProbeSettings probe, long beganNanos) throws InterruptedException {
    String kind = state.hasStarted() ? "readiness" : "startup";
    boolean wasReady = state.isReady();
    ProbeResult result = prober.run(probe);
    if (closed) {
      return;
    }
    state.record(result, beganNanos);
    switch (result) {
      case ProbeResult.Success() -> {
        loggedReasons.clear();
        if (state.isReady() && !wasReady) {
          listener.ready();
        }
      }
      case ProbeResult.Failure failure -> {
        logOnce("the " + kind + " probe failed", probe, failure.reason());
        listener.probeFailed();
        if (wasReady && !state.isReady()) {
          listener.notReady(failure.reason());
        }
      }
      case ProbeResult.Inconclusive inconclusive ->
          logOnce("the " + kind + " probe has no result", probe, inconclusive.reason());
    }
  }

  private void logOnce(String message, ProbeSettings probe, String reason) {
    if (loggedReasons.size() < LOGGED_REASONS_MAX && loggedReasons.add(message + reason)) {
      LOG.warn(
          message, "probe", probe.target().toString(), "reason", reason, "ready", state.isReady());
    }
  }

  /** Stops probing, without waiting for a probe that is running. */
  @Override
  public void close() {
    closed = true;
    duties.cancel(DUTY);
  }
}
