package io.kvorum.server.peer;

import io.kvorum.raft.node.TimeSource;
import java.time.InstantSource;

/**
 * Gives log entries the time of most members, so that one leader's wrong clock misleads no restore.
 */
public record MajorityClock(InstantSource own, PeerTransport peers) implements TimeSource {
  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public long wallMillis() {
    // The probes compare the machines' clocks, so the correction is relative to this machine's.
    long machine = System.currentTimeMillis();
    return own.millis()
        + ClockOffset.majorityMillis(peers.meter().clocks(), machine, nanoTime())
        - machine;
  }
}
