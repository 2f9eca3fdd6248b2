package io.kvorum.server.peer;

import io.kvorum.server.metrics.MetricsText;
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
  private OptionalLong warnedAtNanos = OptionalLong.empty();

  /** Takes the three times of a probe. A peer of an earlier release reports 0. */
  synchronized void measured(long sentMillis, long peerMillis, long receivedMillis) {
    if (peerMillis == 0) {
      millis = OptionalLong.empty();
    } else if (sentMillis <= receivedMillis) {
      millis = OptionalLong.of(peerMillis - Math.clamp(peerMillis, sentMillis, receivedMillis));
    }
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
    millis.ifPresent(
        offset ->
            out.gauge(
                "kvorum_peer_clock_offset_seconds",
                "How far the peer's clock is at least ahead of this member's, or behind it if"
                    + " negative.",
                labels,
                offset / 1e3));
  }
}
