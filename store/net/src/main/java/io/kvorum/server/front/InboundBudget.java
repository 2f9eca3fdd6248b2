package io.kvorum.server.front;

import io.grpc.Attributes;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Limits the total size of the requests that are being received or processed on all connections. A
 * request counts with its announced length and its parsed form until its call closes. A request
 * that exceeds the budget is rejected with {@code too many requests}, unless it is the only one.
 * Small requests are not counted, because the call itself costs as much. Each connection takes
 * through a {@link #forConnection view}, which charges its owner. Thread-safe.
 */
public final class InboundBudget implements MetricSource {
  static final int SMALL_BYTES = 4 << 10;

  /** From this size on, a request waits for its client's share of the time. */
  public static final int LARGE_BYTES = 64 << 10;

  /**
   * How long a request size limit learned from the upstream server is valid. The server's
   * configuration may change.
   */
  static final long UPSTREAM_LIMIT_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Where a call finds the view of its connection. */
  static final Attributes.Key<InboundBudget> CONNECTION = Attributes.Key.create("kvorum-inbound");

  /** One request may always take this much, so that a full member still takes its deletes. */
  private static final long PARSED_BYTES_MIN = 4 << 20;

  private final Shared shared;
  private final Supplier<Account> owner;

  /** Null unless this is the view of a connection with shares. */
  private final ConnectionShares.Owner connection;

  // What was taken through this view, and for whom.
  private Account account;
  private long heldHere;
  private boolean queueWasFull;

  private record UpstreamLimit(int messageBytes, long at) {}

  private record Shared(
      Pool pool,
      HeapBudget heap,
      LongSupplier nanoTime,
      LongAdder refused,
      AtomicReference<UpstreamLimit> upstreamLimit) {}

  /** Creates a budget that does not tell clients apart. */
  public InboundBudget(long totalBytes, LongSupplier nanoTime) {
    this(new Ledger(), totalBytes, nanoTime);
  }

  public InboundBudget(Ledger ledger, long totalBytes, LongSupplier nanoTime) {
    this(
        new Shared(
            ledger.pool(Resource.REQUEST_MEMORY, totalBytes),
            ledger.heap(),
            nanoTime,
            new LongAdder(),
            new AtomicReference<>()),
        ledger::nobody,
        null);
  }

  private InboundBudget(Shared shared, Supplier<Account> owner, ConnectionShares.Owner connection) {
    this.connection = connection;
    this.shared = shared;
    this.owner = owner;
    this.account = owner.get();
  }

  /** Returns a view of the same memory that charges the connection's owner. */
  InboundBudget forConnection(Channel connection) {
    ConnectionShares.Owner known = ConnectionShares.ownerOf(connection);
    return known == null ? this : new InboundBudget(shared, known::account, known);
  }

  public long totalBytes() {
    return shared.pool.capacity();
  }

  /** Returns the memory that one client's waiting requests may hold. */
  public long waitingBytes() {
    return totalBytes() / 4;
  }

  /** Returns the heap that the parsed form of one request may take. */
  long parsedBytesMax() {
    // An agent has no heap budget, so only the second bound applies to it.
    long heapBytes =
        Math.min(shared.heap.writeBytesMax(), MemoryShares.ofProcess().parsedRequestBytes());
    return Math.max(PARSED_BYTES_MIN, heapBytes);
  }

  /** Rejects larger requests for one minute, because the upstream server would reject them. */
  public void refuseAbove(int messageBytes) {
    shared.upstreamLimit.set(new UpstreamLimit(messageBytes, shared.nanoTime.getAsLong()));
  }

  /** Returns the current maximum request size, given the port's own maximum. */
  int largest(int maxMessageBytes) {
    UpstreamLimit now = shared.upstreamLimit.get();
    return now == null || shared.nanoTime.getAsLong() - now.at > UPSTREAM_LIMIT_NANOS
        ? maxMessageBytes
        : Math.min(now.messageBytes, maxMessageBytes);
  }

  /** Tries to reserve the bytes. After a success, the caller must release them. */
  boolean take(long bytes) {
    return takeMore(0, bytes);
  }

  /** Tries to reserve more bytes for a request that already holds {@code ownBytes}. */
  synchronized boolean takeMore(long ownBytes, long bytes) {
    Pool pool = shared.pool;
    Account now = owner.get();
    if (now != account) {
      pool.release(account, heldHere);
      pool.take(now, heldHere);
      account = now;
    }
    // The client's queue would refuse this request too, but only after it has been parsed.
    long heldByOtherRequests = account.held(Resource.REQUEST_MEMORY) - ownBytes;
    queueWasFull =
        bytes >= LARGE_BYTES
            && heldByOtherRequests > 0
            && heldByOtherRequests + ownBytes + bytes > waitingBytes()
            && connection != null
            && connection.mustYield();
    if (queueWasFull) {
      account.countRefusal(Resource.REQUEST_MEMORY);
      shared.refused.increment();
      return false;
    }
    if (pool.total() == ownBytes) {
      pool.take(account, bytes);
    } else if (!pool.tryTake(account, bytes)) {
      shared.refused.increment();
      return false;
    }
    heldHere += bytes;
    return true;
  }

  synchronized void release(long bytes) {
    heldHere -= bytes;
    shared.pool.release(account, bytes);
  }

  /** Returns the error for a request that found no room. */
  synchronized Status refusal() {
    if (queueWasFull) {
      return Resource.REQUEST_MEMORY.exceeded(account.client().describe(), waitingBytes());
    }
    return shared.pool.refusal(owner.get(), EtcdError.TOO_MANY_REQUESTS.status());
  }

  /** Counts a request that is dropped unparsed, and returns how long its error should wait. */
  long chargeRefusal(long bytes) {
    return connection == null ? 0 : connection.refusalDelayNanos(bytes);
  }

  long heldBytes() {
    return shared.pool.total();
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge(
        "kvorum_client_requests_held_bytes",
        "Bytes of large client requests that are being received or processed.",
        heldBytes());
    out.counter(
        "kvorum_client_requests_refused_total",
        "Client requests refused because too many bytes of large requests were in progress.",
        shared.refused.sum());
  }
}
