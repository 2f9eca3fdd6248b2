package io.kvorum.server.peer;

import io.kvorum.protocol.internal.Delays;
import io.kvorum.protocol.internal.ProbeResponse;
import io.kvorum.protocol.v1.Handover;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.node.RaftNode;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.metrics.ProcessPauses;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Gives {@link HandoverPolicy} its measurements, and carries out and reports its decisions. */
public final class SlowLeaderMonitor implements MetricSource {
  private static final Log LOG = Log.of(SlowLeaderMonitor.class);
  private static final int OUTCOME_SECONDS_MAX = 10;
  private static final int WARNING_INTERVAL_SECONDS = 600;

  private final RaftNode node;
  private final PeerMeter meter;
  private final RecentLatency fsyncs;
  private final ProcessPauses pauses = new ProcessPauses(Path.of("/"));
  private final HandoverPolicy policy = new HandoverPolicy();
  private final Map<String, Long> countByCause = new HashMap<>(Map.of("disk", 0L, "network", 0L));
  private Handover attempt;
  private long outcomeSeconds;
  private long quietSeconds;
  private volatile Optional<Handover> handover = Optional.empty();

  public SlowLeaderMonitor(RaftNode node, PeerTransport transport, RecentLatency fsyncs) {
    this.node = node;
    this.meter = transport.meter();
    this.fsyncs = fsyncs;
  }

  /** Runs once per second. A member that is not enabled still reports its latencies. */
  public synchronized void tick(boolean enabled, boolean healthy) {
    RaftStatus raft = node.status();
    // The transfer's own outcome is a timeout if this member is slow to hear of its successor.
    if (outcomeSeconds-- > 0 && !raft.isLeader()) {
      handedOver();
    }
    var own = ProbeResponse.newBuilder().setFsyncNanos(fsyncs.sustainedNanos());
    var report = ProbeResponse.newBuilder().setFsyncNanos(fsyncs.expectedNanos());
    Map<Long, ProbeResponse> reports = new HashMap<>();
    boolean requested = false;
    for (long id : raft.membership().voters()) {
      PeerMeter.Peer peer = id == raft.id() ? null : meter.of(id);
      if (peer != null && peer.hasRecentReport()) {
        own.putRoundTripNanos(id, peer.roundTrip.sustainedNanos());
        report.putRoundTripNanos(id, peer.roundTrip.expectedNanos());
        reports.put(id, peer.report);
      }
      // A member that hands over and stops has not chosen its successor on purpose.
      requested |= peer != null && peer.active && peer.offeredTerm == raft.term();
    }
    report.setDelays(measure(System.nanoTime()));
    meter.report = report.setHealthy(healthy).setCoolDownSeconds(policy.coolDownSeconds()).build();
    reports.put(raft.id(), meter.report);
    policy.tick(raft, own.build(), reports, requested).filter(_ -> enabled).ifPresent(this::begin);
    handover = handover.filter(_ -> enabled && !policy.hasRecovered());
    if (--quietSeconds < 0 && enabled && policy.reasonToStay().isPresent()) {
      quietSeconds = WARNING_INTERVAL_SECONDS;
      LOG.warn(
          "this leader is slow but stays; check its disk and network, or use etcdctl move-leader",
          "reason",
          policy.reasonToStay().get(),
          "fsync",
          own.getFsyncNanos() / 1_000_000 + "ms");
    }
  }

  private Delays.Builder measure(long nowNanos) {
    var shares = pauses.sample(nowNanos, ProcessPauses.gcNanos());
    var own = Delays.newBuilder().setFsyncNanos(fsyncs.currentNanos(nowNanos));
    meter.forEachReporting(
        nowNanos,
        (id, peer) ->
            own.putRoundTripNanos(id, peer.roundTrip.sustainedNanos())
                .putShortestRoundTripNanos(id, peer.roundTrip.shortestNanos()));
    return own.setThrottledShare(shares.throttled()).setGcShare(shares.gc());
  }

  /** Returns the delays of this member, and of the peers that report theirs. */
  public Map<Long, Delays> delays() {
    Map<Long, Delays> all = new HashMap<>(Map.of(node.status().id(), meter.report.getDelays()));
    meter.forEachReporting(System.nanoTime(), (id, peer) -> all.put(id, peer.report.getDelays()));
    return all;
  }

  /** Returns whether the peer has just answered a probe. */
  public boolean responds(long peer) {
    return meter.of(peer).hasRecentReport();
  }

  private void begin(Handover chosen) {
    attempt = chosen;
    outcomeSeconds = OUTCOME_SECONDS_MAX;
    LOG.warn(
        "handing over leadership, because this member is slow; check its " + cause(),
        "latency",
        chosen.getOwnNanos() / 1_000_000 + "ms",
        "successor",
        MemberIds.hex(chosen.getSuccessor()),
        "successor-latency",
        chosen.getSuccessorNanos() / 1_000_000 + "ms");
    var _ = node.transferLeadership(chosen.getSuccessor());
  }

  private void handedOver() {
    outcomeSeconds = 0;
    policy.handedOver();
    countByCause.merge(cause(), 1L, Long::sum);
    handover = Optional.of(attempt);
  }

  private String cause() {
    return attempt.getSlowDisk() ? "disk" : "network";
  }

  /** Returns this member's last handover, until the member has recovered. */
  public Optional<Handover> handover() {
    return handover;
  }

  @Override
  public synchronized void collect(MetricsText out) {
    String name = "kvorum_slow_leader_handovers_total";
    String help = "How often this member has handed over leadership because it was slow.";
    countByCause.forEach((why, n) -> out.counter(name, help, MetricsText.labels("cause", why), n));
    Delays own = meter.report.getDelays();
    String share = "The share of the last 10 seconds in ";
    out.gauge("kvorum_cpu_throttled_ratio", share + "throttled periods.", own.getThrottledShare())
        .gauge("kvorum_gc_pause_ratio", share + "garbage collection pauses.", own.getGcShare());
  }
}
