package io.kvorum.server.front;

import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Limits the total size of the requests that are being received or processed on all connections. A
 * request counts with its announced length until its call closes. A request that exceeds the budget
 * is rejected with {@code too many requests}, unless it is the only one. Small requests are not
 * counted, because the call itself costs as much. Thread-safe.
 */
public final class InboundBudget implements MetricSource {
  static final int SMALL_BYTES = 4 << 10;

  /**
   * How long a request size limit learned from the upstream server is valid. The server's
   * configuration may change.
   */
  static final long UPSTREAM_LIMIT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final long totalBytes;
  private final LongSupplier nanoTime;
  private final AtomicLong held = new AtomicLong();
  private final LongAdder refused = new LongAdder();

  private volatile UpstreamLimit upstreamLimit;
  private volatile boolean takesTurns;

  private record UpstreamLimit(int messageBytes, long at) {}

  public InboundBudget(long totalBytes, LongSupplier nanoTime) {
    this.totalBytes = totalBytes;
    this.nanoTime = nanoTime;
  }

  public long totalBytes() {
    return totalBytes;
  }

  /** Sets whether busy connections give way to others; see {@link ClientConnection}. */
  public void takeTurns(boolean enabled) {
    takesTurns = enabled;
  }

  boolean takesTurns() {
    return takesTurns;
  }

  /** Rejects larger requests for one minute, because the upstream server would reject them. */
  public void refuseAbove(int messageBytes) {
    upstreamLimit = new UpstreamLimit(messageBytes, nanoTime.getAsLong());
  }

  /** Returns the current maximum request size, given the port's own maximum. */
  int largest(int maxMessageBytes) {
    UpstreamLimit now = upstreamLimit;
    return now == null || nanoTime.getAsLong() - now.at > UPSTREAM_LIMIT_NANOS
        ? maxMessageBytes
        : Math.min(now.messageBytes, maxMessageBytes);
  }

  /** Tries to reserve the bytes. After a success, the caller must release them. */
  boolean take(long bytes) {
    return takeMore(0, bytes);
  }

  /** Tries to reserve more bytes for a request that already holds {@code ownBytes}. */
  boolean takeMore(long ownBytes, long bytes) {
    long now = held.addAndGet(bytes);
    if (now <= totalBytes || now == ownBytes + bytes) {
      return true;
    }
    held.addAndGet(-bytes);
    refused.increment();
    return false;
  }

  void release(long bytes) {
    held.addAndGet(-bytes);
  }

  long heldBytes() {
    return held.get();
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge(
        "kvorum_client_requests_held_bytes",
        "Bytes of large client requests that are being received or processed.",
        held.get());
    out.counter(
        "kvorum_client_requests_refused_total",
        "Client requests refused because too many bytes of large requests were in progress.",
        refused.sum());
  }
}
