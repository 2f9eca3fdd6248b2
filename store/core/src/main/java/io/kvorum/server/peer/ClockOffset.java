package io.kvorum.server.peer;

import io.kvorum.server.metrics.MetricsText;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * How far a peer's wall clock is at least ahead of this member's. The peer reads its clock at some
 * time during a probe, so only a reading outside that interval proves an offset. A slow or
 * asymmetric link can therefore hide an offset, but never cause one. Thread-safe.
 */
final class ClockOffset {
  /** etcd warns from the same offset on. */
  private static final long TOLERANCE_MILLIS = 1_000;

  static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(5);

  private OptionalLong millis = OptionalLong.empty();

  /**
   * The peer's clock minus this member's monotonic one, which stays valid if the own clock is set.
   */
  private long baseMillis;

  private OptionalLong warnedAtNanos = OptionalLong.empty();

  /** Takes the three times of a probe. */
  synchronized void measured(long sentMillis, long peerMillis, long receivedMillis, long nowNanos) {
    if (sentMillis <= receivedMillis) {
      millis = OptionalLong.of(peerMillis - Math.clamp(peerMillis, sentMillis, receivedMillis));
      baseMillis = receivedMillis + millis.getAsLong() - TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }
  }

  private synchronized long aheadOf(long ownMillis, long nowNanos) {
    return millis.isEmpty() ? 0 : baseMillis + TimeUnit.NANOSECONDS.toMillis(nowNanos) - ownMillis;
  }

  /**
   * Returns the own time, unless the clocks of most members are clearly on one side of it. Then it
   * returns their median.
   */
  static long majorityMillis(List<ClockOffset> peers, long ownMillis, long nowNanos) {
    long[] offsets = new long[peers.size() + 1];
    for (int i = 0; i < peers.size(); i++) {
      offsets[i] = peers.get(i).aheadOf(ownMillis, nowNanos);
    }
    Arrays.sort(offsets);
    long median = Math.clamp(0, offsets[(offsets.length - 1) / 2], offsets[offsets.length / 2]);
    return Math.abs(median) > TOLERANCE_MILLIS ? ownMillis + median : ownMillis;
  }

  /** Returns the offset in milliseconds if it is too large and has not been returned recently. */
  synchronized OptionalLong takeWarning(long nowNanos) {
    boolean quiet = warnedAtNanos.isPresent() && nowNanos - warnedAtNanos.getAsLong() < QUIET_NANOS;
    if (quiet || Math.abs(millis.orElse(0)) <= TOLERANCE_MILLIS) {
      return OptionalLong.empty();
    }
    warnedAtNanos = OptionalLong.of(nowNanos);
    return millis;
  }

  synchronized void collect(MetricsText out, String labels) {
    millis.ifPresent(offset ->
        out.gauge(
            "kvorum_peer_clock_offset_seconds",
            "How far the peer's clock is at least ahead of this member's, or behind it if"
                + " negative.",
            labels,
            offset / 1e3));
  }
}
