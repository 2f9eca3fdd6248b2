package io.kvorum.server.front;

import io.grpc.Attributes;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Pool;
import io.kvorum.server.share.Resource;
import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Bounds the bytes of answers that their readers have not taken. An answer is encoded as a whole and waits in the buffers of its connection, so a reader that takes
 * nothing costs as much as it asked for.
 *
 * <ul>
 *   <li>A connection above {@link #CONNECTION_BYTES} waits with its next calls that may have large answers, and above {@link #CONNECTION_BYTES_MAX} with all, until its
 *       reader has taken some; each answer that was begun before still comes.
 *   <li>All together hold no more than a given total: an answer to a read that does not fit is refused, unless it is the only one; small ones have a quarter more.
 *   <li>Watch responses are counted apart, so that a large fan-out does not make reads fail. They have half of that total, or are the only one, and wait when there is no room.
 *   <li>While shares are enforced, each client has its {@link Pool share} of both. A client that holds nothing may also have one response above its share, while three quarters are free.
 *   <li>Nothing takes the sum of both above the ceiling, not even the response to a write, and no response is larger than two thirds of it.
 *   <li>Where the memory limit leaves less for buffers, large ranges wait before they are encoded. One connection or client has half of the buffers, and watches a quarter.
 *   <li>There, a member encodes a response that does not fit the buffers on the heap, where it counts against the {@link HeapBudget}. It is refused if that has no room either.
 *   <li>When one waits or is refused, connections that are too slow are closed: those whose oldest large answer has waited ten seconds, and a second for each mebibyte they hold.
 * </ul>
 */
public final class OutboundBudget implements MetricSource {
  /** Where gRPC's transport says which connection a call has come on. */
  public static final Attributes.Key<Connection> CONNECTION = Attributes.Key.create("kvorum-outbound");

  public static final long CONNECTION_BYTES = 32L << 20;
  public static final long CONNECTION_BYTES_MAX = 4 * CONNECTION_BYTES;

  public static final long SMALL_BYTES = 64 << 10;
  static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(10);
  static final long SLOW_NANOS_PER_MEBIBYTE = TimeUnit.SECONDS.toNanos(1);

  private static final Log LOG = Log.of(OutboundBudget.class);
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);
  private static final int WAITING_MAX = 256;

  private final ReentrantLock turn = new ReentrantLock(true);
  private final Condition released = turn.newCondition();
  private final AtomicLong waitingRanges = new AtomicLong();
  /** A range that has waited so long that the others let it go first, or null. Guarded by {@link #turn}. */
  private ServerCall<?, ?> overdue;

  private final long bufferBytes;
  private final long totalBytes;
  private final long ceilingBytes;
  private final Ledger ledger;
  private final Pool responses;
  private final Pool events;
  private final LongSupplier nanoTime;

  /** The true size of all responses and events, for the ceiling. */
  private final AtomicLong held = new AtomicLong();
  /** The part of them that is on the heap. */
  private final AtomicLong heldOnHeap = new AtomicLong();

  private final LargeBuffers largeBuffers = new LargeBuffers(MemoryShares.ofProcess());
  private final LongSupplier heapBytesMax;
  private final boolean mayUseHeap;
  private final AtomicLong looked;
  private final LongAdder refused = new LongAdder();
  private final LongAdder closed = new LongAdder();
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  public OutboundBudget(Ledger ledger, long totalBytes, long ceilingBytes, long bufferBytes, LongSupplier nanoTime) {
    this.bufferBytes = bufferBytes;
    this.ledger = ledger;
    this.responses = ledger.pool(Resource.RESPONSE_MEMORY, totalBytes);
    this.events = ledger.pool(Resource.EVENT_MEMORY, Math.min(totalBytes / 2, bufferBytes / 4));
    this.ceilingBytes = ceilingBytes;
    this.totalBytes = totalBytes;
    this.nanoTime = nanoTime;
    this.mayUseHeap = ledger.heap().isLimited() && bufferBytes < totalBytes + events.capacity();
    this.heapBytesMax = ledger.heap().limit(() -> totalBytes, heldOnHeap::get, 1);
    this.looked = new AtomicLong(nanoTime.getAsLong() - LOOK_NANOS);
  }

  /** For a new connection, until it closes. */
  Connection connect(Channel channel) {
    ConnectionShares.Owner owner = ConnectionShares.ownerOf(channel);
    Connection connection =
        new Connection(String.valueOf(channel.remoteAddress()), owner == null ? ledger::nobody : owner::account, channel::isActive, () -> channel.eventLoop().execute(() -> channel.pipeline().firstContext().close()));
    connections.add(connection);
    channel.closeFuture().addListener(done -> connections.remove(connection));
    return connection;
  }

  /** The client ports share these, so that one allowance covers them. */
  LargeBuffers largeBuffers() {
    return largeBuffers;
  }

  /** Whether the memory limit leaves so little for buffers that responses may have to be on the heap. */
  boolean mayUseHeap() {
    return mayUseHeap;
  }

  /** Responses leave room for events. Large ones also leave room for the kept buffers, which small ones may use. */
  private long directBytesMax(long size) {
    return bufferBytes - events.capacity() - (size <= SMALL_BYTES ? 0 : Math.min(largeBuffers.keptBytesMax(), bufferBytes / 8));
  }

  private boolean fitsHeap(long size, boolean written) {
    return heldOnHeap.get() + size <= Math.max(heapBytesMax.getAsLong(), written ? ledger.heap().writeBytesMax() : 0);
  }

  long heldBytes() {
    return held.get();
  }

  /**
   * Takes room for a response, and returns the bytes that count for its client, or -1. A response above the share counts as a full share, so that the others keep theirs.
   *
   * @param written whether the response belongs to a write, which only the ceiling refuses
   */
  private long take(Pool pool, Resource resource, Account account, long bytes, boolean written, AtomicLong ofConnection) {
    if (bytes > SMALL_BYTES && held.get() + bytes > ceilingBytes) {
      return -1;
    }
    long counted = bytes;
    boolean exempt;
    if (ledger.isEnforced()) {
      long room = Math.max(0, pool.limit(account) - account.held(resource));
      exempt = written || (account.held(resource) == 0 && pool.total() <= pool.capacity() / 4);
      // Small responses keep their extra room, so that a client can go on while it reads a large one.
      exempt |= bytes <= SMALL_BYTES && pool == responses && held.get() + bytes <= totalBytes + totalBytes / 4;
      counted = exempt ? Math.min(bytes, room) : bytes;
    } else {
      exempt = written || pool.total() == 0 || (bytes <= SMALL_BYTES && pool.total() + bytes <= totalBytes + totalBytes / 4);
    }
    if (!exempt && !pool.admits(account, bytes)) {
      return -1;
    }
    pool.take(account, counted);
    ofConnection.addAndGet(bytes);
    held.addAndGet(bytes);
    return counted;
  }

  private void closeSlow() {
    long now = nanoTime.getAsLong();
    long last = looked.get();
    if (now - last < LOOK_NANOS || !looked.compareAndSet(last, now)) {
      return;
    }
    for (Connection connection : connections) {
      if (connection.isSlow(now)) {
        closed.increment();
        LOG.warn("closed a client connection that reads its responses too slowly", "remote-addr", connection.remote, "held-bytes", connection.bytes.get() + connection.eventBytes.get());
        connection.close.run();
      }
    }
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge("kvorum_client_answers_held_bytes", "Bytes of responses that clients have not read yet.", held.get());
    out.counter("kvorum_client_answers_refused_total", "Responses refused because clients had left too many bytes unread.", refused.sum());
    out.counter("kvorum_client_slow_connections_closed_total", "Connections closed because the client read its responses too slowly.", closed.sum());
  }

  /** What one connection's reader has not taken. Any thread. */
  public final class Connection {
    private final String remote;
    private final Supplier<Account> owner;
    private final BooleanSupplier open;
    private final Runnable close;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong eventBytes = new AtomicLong();
    private final AtomicLong heapBytes = new AtomicLong();
    private final LinkedHashSet<Held> large = new LinkedHashSet<>();
    private final LinkedHashSet<Runnable> waiting = new LinkedHashSet<>();
    private final long pauseBytes = Math.min(CONNECTION_BYTES, bufferBytes / 2);
    private boolean draining;

    private Connection(String remote, Supplier<Account> owner, BooleanSupplier open, Runnable close) {
      this.open = open;
      this.owner = owner;
      this.remote = remote;
      this.close = close;
    }

    /**
     * Whether a call may go on now; else it is run when the reader has taken enough, on the thread that learns of it.
     *
     * @param mayBeLarge its answer
     */
    public synchronized boolean admits(boolean mayBeLarge, Runnable call) {
      if (bytes.get() <= (mayBeLarge ? pauseBytes : CONNECTION_BYTES_MAX)) {
        return true;
      }
      waiting.add(call);
      return false;
    }

    /** A call that waits is not to be made any more. */
    public synchronized void forget(Runnable call) {
      waiting.remove(call);
    }

    /** The size of the largest response that can ever be sent. */
    public long responseBytesMax() {
      long roomBytes = mayUseHeap ? Math.max(directBytesMax(Long.MAX_VALUE), Math.min(totalBytes, ledger.heap().besideDataBytes() / 4 * 3)) : Long.MAX_VALUE;
      return Math.min(Math.min(Integer.MAX_VALUE, roomBytes), ceilingBytes / 3 * 2);
    }

    /** Whether this connection encodes its responses on the heap at present. */
    boolean usesHeap() {
      return heapBytes.get() > 0;
    }

    private boolean needsHeap(Pool pool, long size) {
      long directBytes = held.get() - heldOnHeap.get() - Math.min(events.total(), events.capacity());
      boolean full = pool == events ? size > events.capacity() : directBytes + size > directBytesMax(size);
      return mayUseHeap && (full || (usesHeap() && size > SMALL_BYTES));
    }

    /** Holds the bytes of an answer for the connection's owner; null when there is no room. */
    Held tryHold(long size) {
      // The gateway builds its responses on the heap.
      return holdResponse(owner.get(), size, false, size > SMALL_BYTES);
    }

    /** Holds the bytes of a call's response; null when there is no room. The response to a write has room up to the ceiling. */
    public Held tryHold(ServerCall<?, ?> call, long size, boolean written) {
      return holdResponse(ledger.accountOf(call), size, written, false);
    }

    /** Whether a range needs {@link #awaitHold}, because the buffers are full or others are ahead of it. */
    public boolean mustWait(ServerCall<?, ?> call, long size) {
      return size > SMALL_BYTES && size <= responseBytesMax() && (waitingRanges.get() > 0 || !hasRoom(call, size));
    }

    /** A large response may take the heap instead of waiting for buffers. */
    private boolean hasRoom(ServerCall<?, ?> call, long size) {
      boolean fits = !needsHeap(responses, size) || (size > bufferBytes / 4 && fitsHeap(size, false));
      return bufferBytes >= totalBytes + events.capacity() || (held.get() < bufferBytes && hasShare(call) && fits);
    }

    private boolean hasShare(ServerCall<?, ?> call) {
      return (ledger.isEnforced() ? ledger.accountOf(call).held(Resource.RESPONSE_MEMORY) : bytes.get()) <= bufferBytes / 2;
    }

    /** Blocks until the buffers have room, and holds a range's bytes. Returns null if it is refused or its caller has gone. */
    public Held awaitHold(ServerCall<?, ?> call, long size) {
      long began = nanoTime.getAsLong();
      boolean tooMany = waitingRanges.incrementAndGet() > WAITING_MAX;
      turn.lock();
      try {
        while (!call.isCancelled() && (!hasRoom(call, size) || (overdue != null && overdue != call))) {
          if (mayUseHeap && overdue == null && size <= directBytesMax(size) && hasShare(call) && nanoTime.getAsLong() - began > LOOK_NANOS) {
            overdue = call;
          }
          if (tooMany || nanoTime.getAsLong() - began > WAIT_NANOS_MAX) {
            refused.increment();
            return null;
          }
          closeSlow();
          released.awaitNanos(LOOK_NANOS);
        }
        return call.isCancelled() ? null : tryHold(call, size, false);
      } catch (InterruptedException stopping) {
        Thread.currentThread().interrupt();
        return null;
      } finally {
        if (overdue == call) {
          overdue = null;
          released.signalAll();
        }
        waitingRanges.decrementAndGet();
        turn.unlock();
      }
    }

    /** Whether the call's client has used up its share, and the unread responses are close to the ceiling. Its writes with large responses must then not begin. */
    public boolean isAtShare(ServerCall<?, ?> call) {
      return held.get() > ceilingBytes / 4 * 3 && ledger.isEnforced() && !responses.admits(ledger.accountOf(call), 1);
    }

    /** The error for a call whose response has no room. */
    public Status refusal(ServerCall<?, ?> call) {
      return responses.refusal(ledger.accountOf(call), EtcdError.TOO_MANY_REQUESTS.status());
    }

    /** Holds the bytes of a watch response; null when it has to wait. They do not hold up the connection's other calls. */
    public Held tryHoldEvents(ServerCall<?, ?> call, long size) {
      return hold(Resource.EVENT_MEMORY, ledger.accountOf(call), size, false, false);
    }

    private Held holdResponse(Account account, long size, boolean written, boolean builtOnHeap) {
      Held answer = hold(Resource.RESPONSE_MEMORY, account, size, written, builtOnHeap);
      if (answer == null) {
        refused.increment();
      }
      return answer;
    }

    private Held hold(Resource resource, Account account, long size, boolean written, boolean builtOnHeap) {
      Pool pool = resource == Resource.EVENT_MEMORY ? events : responses;
      AtomicLong ofConnection = pool == events ? eventBytes : bytes;
      long since = nanoTime.getAsLong();
      long onHeap;
      long counted;
      synchronized (OutboundBudget.this) {
        onHeap = (mayUseHeap && builtOnHeap) || needsHeap(pool, size) ? size : 0;
        boolean fits = onHeap == 0 || (written && size <= SMALL_BYTES) || fitsHeap(size, written);
        counted = fits ? take(pool, resource, account, size, written, ofConnection) : -1;
        countOnHeap(counted < 0 ? 0 : onHeap);
      }
      if (counted < 0) {
        closeSlow();
        return null;
      }
      Held answer = new Held(this, size, since, onHeap, () -> pool.release(account, counted), ofConnection);
      if (size > SMALL_BYTES) {
        synchronized (this) {
          large.add(answer);
        }
      }
      return answer;
    }

    private void countOnHeap(long byBytes) {
      if (byBytes != 0) {
        heapBytes.addAndGet(byBytes);
        heldOnHeap.addAndGet(byBytes);
      }
    }

    private synchronized boolean isSlow(long now) {
      return !large.isEmpty() && now - large.getFirst().since > SLOW_NANOS + ((bytes.get() + eventBytes.get()) >> 20) * SLOW_NANOS_PER_MEBIBYTE;
    }

    private void taken(Held answer) {
      answer.toPool.run();
      countOnHeap(-answer.onHeap);
      held.addAndGet(-answer.size);
      answer.ofConnection.addAndGet(-answer.size);
      if (answer.size > SMALL_BYTES) {
        synchronized (this) {
          large.remove(answer);
        }
        if (waitingRanges.get() > 0) {
          turn.lock();
          released.signalAll();
          turn.unlock();
        }
      }
      if (answer.ofConnection == bytes) {
        drain();
      }
    }

    private void drain() {
      for (Runnable next = begin(); next != null; next = begin()) {
        try {
          next.run();
        } finally {
          end();
        }
      }
    }

    /** One at a time: what is run may come back here. The calls of a closed connection are cancelled one by one, and none of them may begin meanwhile. */
    private synchronized Runnable begin() {
      if (draining || waiting.isEmpty() || bytes.get() > pauseBytes || !open.getAsBoolean()) {
        return null;
      }
      draining = true;
      return waiting.removeFirst();
    }

    private synchronized void end() {
      draining = false;
    }
  }

  /** Bytes of one answer, until they are taken. */
  public static final class Held {
    private final Connection connection;
    private final long size;
    private final long since;
    private final long onHeap;
    private final Runnable toPool;
    private final AtomicLong ofConnection;
    private final AtomicBoolean released = new AtomicBoolean();

    private Held(Connection connection, long size, long since, long onHeap, Runnable toPool, AtomicLong ofConnection) {
      this.onHeap = onHeap;
      this.toPool = toPool;
      this.ofConnection = ofConnection;
      this.connection = connection;
      this.size = size;
      this.since = since;
    }

    /** The reader has taken the answer, or is gone. */
    public void release() {
      if (released.compareAndSet(false, true)) {
        connection.taken(this);
      }
    }
  }
}
