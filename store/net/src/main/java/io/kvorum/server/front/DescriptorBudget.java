package io.kvorum.server.front;

import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.metrics.ProcessMetrics;
import java.util.function.LongFunction;

/**
 * Divides the free file descriptors of a process, so that clients cannot use up those needed for
 * files, outgoing connections, peers, or health probes on the metrics ports. An agent has no peers;
 * their share covers its DNS connections, which have a limit of their own.
 *
 * @param limit the limit of the process, or 0 if it is unknown; connections are then not limited
 * @param open how many descriptors the process uses already
 */
public record DescriptorBudget(long limit, long open) {
  private static final long OWN_WORK_MIN = 128;
  private static final long PEERS_MIN = 64;
  private static final long METRICS_MIN = 16;

  /** The budget of this process at this moment. */
  public static DescriptorBudget ofThisProcess() {
    return new DescriptorBudget(
        (long) ProcessMetrics.fileDescriptorLimit(), ProcessMetrics.openFileDescriptors());
  }

  /** A new limit, for all client ports together. */
  public ConnectionLimit clientPorts() {
    return new ConnectionLimit("client", clients(), limit);
  }

  /** A new limit, for all client ports together, that also gives each client its share. */
  public ConnectionLimit clientPorts(LongFunction<ConnectionShares> withCapacity) {
    long capacity = Math.min(clients(), MemoryShares.ofProcess().connections());
    return new ConnectionLimit("client", clients(), limit, withCapacity.apply(capacity)::opened);
  }

  /** A new limit, for all peer ports together. */
  public ConnectionLimit peerPorts() {
    return new ConnectionLimit("peer", peers(), limit);
  }

  /** A new limit, for all metrics ports together. */
  public ConnectionLimit metricsPorts() {
    return new ConnectionLimit("metrics", metrics(), limit);
  }

  long clients() {
    return Math.max(1, free() - share(OWN_WORK_MIN, 8) - peers() - metrics());
  }

  long peers() {
    return share(PEERS_MIN, 32);
  }

  long metrics() {
    return share(METRICS_MIN, 64);
  }

  /**
   * Returns a fraction of the free descriptors: at least the minimum, but at most a quarter of
   * them.
   */
  private long share(long minimum, int divisor) {
    return Math.max(1, Math.min(Math.max(minimum, free() / divisor), free() / 4));
  }

  private long free() {
    return limit == 0 ? Long.MAX_VALUE : limit - open;
  }
}
