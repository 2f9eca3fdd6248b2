package io.kvorum.server.peer;

import io.kvorum.protocol.internal.ProbeResponse;
import io.kvorum.protocol.v1.Handover;
import io.kvorum.raft.RaftStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Decides whether a slow leader hands over, and to whom. Its only clock is one {@link #tick} per
 * second. It compares a low estimate of this member's commit latency with a high estimate for each
 * other voter, so noise favors staying. docs/monitoring.md states the rules.
 */
final class HandoverPolicy {
  private static final long UNKNOWN_NANOS = Long.MAX_VALUE / 16;
  private static final int RATIO = 3;
  private static final long GAIN_NANOS_MIN = 50_000_000;
  private static final long DISTANCE_NANOS_MAX = 200_000_000;
  private static final int SETTLE_SECONDS = 5;
  private static final int COOL_DOWN_SECONDS_MIN = 600;
  private static final int COOL_DOWN_SECONDS_MAX = 86_400;
  private static final int COOL_DOWN_GROWTH = 6;

  private List<Handover> options = List.of();
  private Optional<String> reasonToStay = Optional.empty();
  private long distanceNanos = DISTANCE_NANOS_MAX;
  private long acceptedNanos;
  private long lastCommit;
  private long pauseSeconds;
  private long retrySeconds = SETTLE_SECONDS;
  private long coolDownSeconds;
  private long longestCoolDownSeconds;
  private long quietSeconds;
  private long fastSeconds;

  /**
   * Returns the handover to attempt now.
   *
   * @param own this member's sustained latencies
   * @param reports the expected latencies of all members
   * @param requested leadership was moved here on purpose, so it may stay as slow as it was then
   */
  Optional<Handover> tick(
      RaftStatus raft, ProbeResponse own, Map<Long, ProbeResponse> reports, boolean requested) {
    long ownNanos = compare(raft, own, reports);
    boolean coolsDown = coolDown(reports);
    long commit = lastCommit;
    lastCommit = raft.commit();
    reasonToStay = Optional.empty();
    if (!raft.isLeader()) {
      acceptedNanos = options.isEmpty() ? 0 : ownNanos;
      pauseSeconds = SETTLE_SECONDS;
      retrySeconds = SETTLE_SECONDS;
      return Optional.empty();
    }
    acceptedNanos = requested ? Math.min(acceptedNanos, ownNanos) : 0;
    if (!options.isEmpty() && ownNanos <= RATIO * acceptedNanos) {
      reasonToStay = Optional.of("leadership was moved here on purpose");
    } else if (!options.isEmpty() && coolsDown) {
      reasonToStay = Optional.of("the cluster had a recent handover");
    }
    if (--pauseSeconds > 0 || raft.transferee() != 0 || reasonToStay.isPresent()) {
      return Optional.empty();
    }
    Optional<Handover> best =
        options.stream()
            .filter(option -> raft.followers().get(option.getSuccessor()).match() >= commit)
            .min(Comparator.comparingLong(Handover::getSuccessorNanos));
    if (best.isPresent()) {
      // An attempt that fails holds writes back for an election timeout.
      pauseSeconds = retrySeconds;
      retrySeconds = Math.min(COOL_DOWN_SECONDS_MIN, 2 * retrySeconds);
    }
    return best;
  }

  /** Finds the voters that would be much faster, and returns this member's commit latency. */
  private long compare(RaftStatus raft, ProbeResponse own, Map<Long, ProbeResponse> reports) {
    long linkNanos = quorumNanos(raft, raft.id(), peer -> roundTripNanos(own, peer));
    // The shortest round trip so far is the distance, which is a matter of placement.
    distanceNanos = linkNanos == 0 ? distanceNanos : Math.min(distanceNanos, linkNanos);
    boolean disk = linkNanos == UNKNOWN_NANOS || own.getFsyncNanos() >= linkNanos;
    long nanos = disk ? own.getFsyncNanos() : linkNanos;
    long limit = Math.min(nanos / RATIO, nanos - GAIN_NANOS_MIN - (disk ? 0 : distanceNanos));
    var option = Handover.newBuilder().setSlowDisk(disk).setOwnNanos(nanos);
    options =
        raft.membership().voters().stream()
            .filter(id -> id != raft.id() && reports.containsKey(id))
            .map(id ->
                option.setSuccessor(id).setSuccessorNanos(commitNanos(raft, id, reports)).build())
            .filter(handover -> handover.getSuccessorNanos() < limit)
            .toList();
    fastSeconds = options.isEmpty() ? fastSeconds + 1 : 0;
    return nanos;
  }

  private static long commitNanos(RaftStatus raft, long leader, Map<Long, ProbeResponse> reports) {
    ToLongFunction<Long> acknowledged =
        peer -> roundTripNanos(reports.get(leader), peer) + fsyncNanos(reports.get(peer));
    return Math.max(fsyncNanos(reports.get(leader)), quorumNanos(raft, leader, acknowledged));
  }

  private static long fsyncNanos(ProbeResponse report) {
    boolean usable = report != null && report.getHealthy() && report.getFsyncNanos() > 0;
    return usable ? report.getFsyncNanos() : UNKNOWN_NANOS;
  }

  private static long roundTripNanos(ProbeResponse from, long to) {
    return from.getRoundTripNanosOrDefault(to, UNKNOWN_NANOS);
  }

  private static long quorumNanos(RaftStatus raft, long leader, ToLongFunction<Long> ofPeer) {
    var nanos =
        raft.membership().voters().stream()
            .mapToLong(id -> id == leader ? 0 : ofPeer.applyAsLong(id));
    return nanos.sorted().skip(raft.membership().quorum() - 1).findFirst().orElse(0);
  }

  /** All members share the cool-down, because slowness from load follows whoever leads. */
  private boolean coolDown(Map<Long, ProbeResponse> reports) {
    coolDownSeconds = Math.max(0, coolDownSeconds - 1);
    var reported = reports.values().stream().mapToLong(ProbeResponse::getCoolDownSeconds);
    long left = reported.reduce(coolDownSeconds, Math::max);
    quietSeconds = left > 0 ? 0 : quietSeconds + 1;
    boolean forgotten = quietSeconds > COOL_DOWN_SECONDS_MAX;
    longestCoolDownSeconds = forgotten ? 0 : Math.max(longestCoolDownSeconds, left);
    return left > 0;
  }

  void handedOver() {
    long seconds = COOL_DOWN_GROWTH * longestCoolDownSeconds;
    coolDownSeconds = Math.clamp(seconds, COOL_DOWN_SECONDS_MIN, COOL_DOWN_SECONDS_MAX);
  }

  /** Says why this member leads although another voter would be much faster. */
  Optional<String> reasonToStay() {
    return reasonToStay;
  }

  long coolDownSeconds() {
    return coolDownSeconds;
  }

  /** Whether its cool-down is over, and no voter has been much faster for ten minutes. */
  boolean hasRecovered() {
    return coolDownSeconds == 0 && fastSeconds >= COOL_DOWN_SECONDS_MIN;
  }
}
