package io.kvorum.server.front;

import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Bounds the bytes of requests that are on their way in or being worked on, of all connections
 * together: each counts with its announced length until its call has ended. One that finds no room
 * is refused with {@code too many requests}, unless nothing else is held. Small ones are not
 * counted: a call costs as much anyway. Any thread.
 */
public final class InboundBudget implements MetricSource {
  static final int SMALL_BYTES = 4 << 10;

  /**
   * How long it is believed that whoever is behind the port takes no more than was said: the
   * configuration may change.
   */
  static final long UPSTREAM_LIMIT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final long totalBytes;
  private final LongSupplier nanoTime;
  private final AtomicLong held = new AtomicLong();
  private final LongAdder refused = new LongAdder();

  private volatile Told told;

  private record Told(int messageBytes, long at) {}

  public InboundBudget(long totalBytes, LongSupplier nanoTime) {
    this.totalBytes = totalBytes;
    this.nanoTime = nanoTime;
  }

  /**
   * Requests of more bytes than that are refused for a minute, since whoever they are passed on to
   * would refuse them.
   */
  public void refuseAbove(int messageBytes) {
    told = new Told(messageBytes, nanoTime.getAsLong());
  }

  /** Largest request now, where the port itself takes so much. */
  int largest(int maxMessageBytes) {
    Told now = told;
    return now == null || nanoTime.getAsLong() - now.at > UPSTREAM_LIMIT_NANOS
        ? maxMessageBytes
        : Math.min(now.messageBytes, maxMessageBytes);
  }

  /** Whether there is room; then it is to be given back. */
  boolean take(long bytes) {
    return takeMore(0, bytes);
  }

  /** The same for a request that grows and holds some already. */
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
