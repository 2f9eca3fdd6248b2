package io.kvorum.server.agent.registration;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.Route;
import io.kvorum.client.registration.Reason;
import io.kvorum.client.registration.Registrant;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.agent.probe.ReadinessMonitor;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.LabelledCounter;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Keeps the pod registered while its probes pass, and reports that in the log and the metrics.
 * Start it when the agent's ports are open, and close it before anything else stops.
 */
public final class Registrar implements MetricSource, AutoCloseable {
  /** How long a withdrawal waits for the cluster's confirmation. */
  public static final long WITHDRAWAL_SECONDS = 10;

  private static final Log LOG = Log.of(Registrar.class);

  private final RegistrationSettings settings;
  private final Channel channel;
  private final Registrant registrant;
  private final ReadinessMonitor monitor;
  private final LabelledCounter events = new LabelledCounter();
  private volatile boolean started;
  private boolean labelled = true;
  private boolean probesPass;

  /**
   * Creates a registrar that has not started yet.
   *
   * @param channel turns to another member when one fails
   * @param loops the network threads of the probes
   * @param random the source of lease ids and of jitter
   */
  public Registrar(
      Channel channel,
      RegistrationSettings settings,
      EventLoops loops,
      Duties duties,
      RandomGenerator random) {
    this.settings = settings;
    this.channel = channel;
    this.registrant =
        new Registrant(
            Route.of(channel),
            settings.key(),
            settings.value(),
            settings.ttlSeconds(),
            duties.timer(),
            duties.clock()::nanoTime,
            random,
            this::report);
    this.monitor =
        new ReadinessMonitor(
            settings.readiness(), settings.host(), loops, duties, new ProbeResults());
  }

  /** Starts to probe the application. Call it once. */
  public void start() {
    started = true;
    registrant.refresh();
    monitor.start();
  }

  /**
   * Removes the entry for good. Without a confirmation, the agent keeps trying while it runs.
   *
   * @param reason {@link Reason#DEREGISTERED} or {@link Reason#STOPPED}
   * @return completes when the cluster has confirmed it, or after {@value #WITHDRAWAL_SECONDS} s
   */
  public CompletableFuture<Withdrawal> withdraw(Reason reason) {
    monitor.close();
    return registrant
        .withdraw(reason)
        .orTimeout(WITHDRAWAL_SECONDS, TimeUnit.SECONDS)
        .handle((confirmed, late) -> late == null ? new Withdrawal(true, "") : unconfirmed());
  }

  private Withdrawal unconfirmed() {
    String detail =
        "not confirmed within %d s%s; the entry expires with its lease, %d s after the last renewal"
            .formatted(
                WITHDRAWAL_SECONDS,
                registrant.trouble().map(trouble -> " (" + trouble + ")").orElse(""),
                settings.ttlSeconds());
    LOG.warn(
        "the cluster has not confirmed that this pod was deregistered",
        "key",
        settings.key().toStringUtf8(),
        "reason",
        detail);
    return new Withdrawal(false, detail);
  }

  /**
   * Withdraws, waits for that within its bound, and stops. An agent that has failed to start
   * removes nothing, because another one may be running for the same instance.
   */
  @Override
  public void close() {
    if (started) {
      withdraw(Reason.STOPPED).join();
    }
    registrant.close();
  }

  /** Of the same event in a row, it logs the first and each whose number is a power of two. */
  private void report(Reason reason, long lease, int times, String detail) {
    events.increment(reason.label());
    if (Integer.bitCount(times) != 1) {
      return;
    }
    Object[] fields = {
      "what", reason.text(),
      "key", settings.key().toStringUtf8(),
      "lease", Long.toHexString(lease),
      "times", times,
      "reason", detail
    };
    if (reason.isTrouble()) {
      LOG.warn("registration", fields);
    } else {
      LOG.info("registration", fields);
    }
  }

  synchronized void setLabelled(boolean now) {
    if (labelled != now) {
      labelled = now;
      LOG.info("the pod is registered only while it has its label", "labelled", now);
      update(probesPass, "the pod has lost its label");
    }
  }

  private synchronized void update(boolean passing, String reason) {
    probesPass = passing;
    if (probesPass && labelled) {
      registrant.ready();
    } else {
      registrant.notReady(reason);
    }
  }

  enum Progress {
    UNWANTED,
    PENDING,
    STORED
  }

  Progress progress() {
    Progress wanted = registrant.isStored() ? Progress.STORED : Progress.PENDING;
    return registrant.isReady() ? wanted : Progress.UNWANTED;
  }

  /** Why the entry is not stored. */
  enum Obstacle {
    /** The store refuses the agent's user, or that user may not write the entry. */
    ACCESS,
    /** The store serves no read. */
    OUTAGE,
    /** The store serves reads, but is full, read-only or over a quota. */
    WRITES
  }

  /** Blocks for one read, and for a transaction whose write is in the branch that is not taken. */
  Obstacle obstacle() {
    var store = KVGrpc.newBlockingStub(channel).withDeadlineAfter(5, TimeUnit.SECONDS);
    Obstacle obstacle = Obstacle.OUTAGE;
    try {
      var _ = store.range(RangeRequest.newBuilder().setKey(settings.key()).build());
      obstacle = Obstacle.WRITES;
      TxnRequest.Builder write = TxnRequest.newBuilder();
      write.addFailureBuilder().getRequestPutBuilder().setKey(settings.key());
      var _ = store.txn(write.build());
      return obstacle;
    } catch (StatusRuntimeException e) {
      return Calls.isRefusal(e.getStatus()) ? Obstacle.ACCESS : obstacle;
    }
  }

  /** Whether consumers find the entry, as far as the agent knows. */
  public boolean isRegistered() {
    return registrant.isHeld();
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge(
            "kvorum_agent_registration_ready",
            "1 if the application's readiness check succeeds, else 0.",
            registrant.isReady() ? 1 : 0)
        .gauge(
            "kvorum_agent_registration_registered",
            "1 if this pod is registered and its lease was renewed in time, else 0.",
            registrant.isHeld() ? 1 : 0)
        .gauge(
            "kvorum_agent_registration_drained",
            "1 if this instance is drained, else 0.",
            registrant.isDrained() ? 1 : 0)
        .gauge(
            "kvorum_agent_registration_ttl_seconds",
            "Requested time in seconds that the entry remains after the agent has died.",
            settings.ttlSeconds());
    events.forEach((reason, count) ->
        out.counter(
            "kvorum_agent_registration_events_total",
            "Events of the registration by reason.",
            MetricsText.labels("reason", reason),
            count));
  }

  private final class ProbeResults implements ReadinessMonitor.Listener {
    @Override
    public void ready() {
      update(true, "");
    }

    @Override
    public void notReady(String reason) {
      update(false, reason);
    }

    @Override
    public void probeFailed() {
      events.increment("probe_failed");
    }
  }
}
