package io.kvorum.server.watch;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.v1.LaggingWatcher;
import io.kvorum.server.apply.ChangeListener;
import io.kvorum.server.auth.AccessChange;
import io.kvorum.server.auth.Principal;
import io.kvorum.server.base.Limits;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Ledger;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Brings applied changes to watchers. One thread owns all watchers and makes the calls on their streams; the raft thread and the event loops put work
 * into its queue, so that the raft thread's part of a fan-out to any number of watchers is one queue entry per batch, and none while nobody watches.
 * While the watch thread is idle, the raft thread delivers a small batch with few watchers itself, which costs less than waking that thread.
 * It then takes the place of the watch thread for all classes of this package.
 *
 * <p>Bounds: at most {@link MemoryShares#watchQueueBytes} bytes of changes wait; a batch that finds no room is not queued, its watchers find it in history. Requests
 * are bounded by the window that each stream has for them.
 */
public final class WatchHub implements ChangeListener, MetricSource, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(WatchHub.class.getName());

  /** What one change costs beyond its encoding. */
  private static final int CHANGE_OVERHEAD_BYTES = 128;

  /** Commands between two slices of history. */
  private static final int COMMANDS_PER_ROUND = 256;

  private static final int FRAGMENT_OVERHEAD_BYTES = 512 << 10;
  private static final long STOP_MILLIS = 5_000;

  private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();

  /** Guards the core. The watch thread holds it except while it is parked, and no other thread waits for it. */
  private final Semaphore coreLock = new Semaphore(0);

  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicLong queuedChanges = new AtomicLong();
  private final LongSupplier queuedBytesMax;
  private final LongSupplier nanoClock;
  private final WatchBounds bounds;
  private final WatchMemory memory;
  private final WatchTimes times;
  private final Supplier<WatchCore> cores;
  private final Thread thread;
  private volatile WatchCore core;
  private volatile long publishedRevision;
  private volatile long lostRevision;
  private volatile boolean parked;
  private volatile boolean running;
  private volatile boolean sharesHistory;

  /**
   * Ready to hear of changes; delivers once {@link #start}ed.
   *
   * @param store the open store; its present revision is where watching begins
   * @param headers makes a response header with a given revision ({@link Kernel#header(long)}); not called before {@link #start}
   * @param limits for the progress interval and the size above which responses are split (max-request-bytes + 512 KiB)
   * @param nanoClock monotonic
   * @param random spreads progress notifications
   */
  public WatchHub(MvccStore store, LongFunction<ResponseHeader> headers, Limits limits, LongSupplier nanoClock, RandomGenerator random) {
    this(new Ledger(), store, headers, limits, nanoClock, random);
  }

  /** As the other constructor, with the ledger in which watchers and backlogs count. */
  public WatchHub(Ledger ledger, MvccStore store, LongFunction<ResponseHeader> headers, Limits limits, LongSupplier nanoClock, RandomGenerator random) {
    this.nanoClock = nanoClock;
    this.memory = new WatchMemory(ledger, MemoryShares.ofProcess(), nanoClock);
    this.queuedBytesMax = ledger.heap().limit(memory.shares()::watchQueueBytes, queuedBytes::get, 1);
    this.times = new WatchTimes(nanoClock);
    this.bounds = WatchBounds.standard((long) limits.maxRequestBytes() + FRAGMENT_OVERHEAD_BYTES);
    long intervalNanos = TimeUnit.MILLISECONDS.toNanos(limits.watchProgressMillis());
    HistoryLoader loader = new HistoryLoader(store, bounds, HistoryLoader.newThreads(ledger.heap()), this::submit);
    this.cores = () -> new WatchCore(store, headers, bounds, new ProgressTimer(intervalNanos, random), times, loader);
    this.core = cores.get();
    this.publishedRevision = store.revision();
    this.thread = Thread.ofPlatform().name("watch").daemon().unstarted(this::run);
  }

  public void start() {
    running = true;
    thread.start();
  }

  @Override
  public void published(long revision, List<Change> changes) {
    long previous = publishedRevision;
    if (revision == previous) {
      return;
    }
    publishedRevision = revision;
    if (core.watcherCount() == 0 || deliverDirectly(previous, revision, changes)) {
      return;
    }
    long bytes = 0;
    for (Change change : changes) {
      bytes += change.key().length + change.encoded().length + CHANGE_OVERHEAD_BYTES;
    }
    if (queuedBytes.get() > 0 && queuedBytes.get() + bytes > queuedBytesMax.getAsLong()) {
      lostRevision = revision;
      return;
    }
    long charged = bytes;
    queuedBytes.addAndGet(charged);
    queuedChanges.addAndGet(changes.size());
    submit(
        () -> {
          queuedBytes.addAndGet(-charged);
          queuedChanges.addAndGet(-changes.size());
          core.published(previous, revision, changes);
        });
  }

  /** Returns false if the batch is left to the watch thread. */
  private boolean deliverDirectly(long previous, long revision, List<Change> changes) {
    if (!coreLock.tryAcquire()) {
      return false;
    }
    try {
      // After a gap, every watcher must be sent to the history.
      if (!queue.isEmpty() || previous != core.revision() || !core.isCheap(changes)) {
        return false;
      }
      core.published(previous, revision, changes);
      if (core.behindCount() > 0 || memory.nanosUntilRetry() != Long.MAX_VALUE) {
        LockSupport.unpark(thread);
      }
    } catch (RuntimeException | Error e) {
      failed(e);
    } finally {
      coreLock.release();
    }
    return true;
  }

  @Override
  public void compacted(long compactRevision) {
    if (core.behindCount() > 0) {
      submit(() -> core.compacted(compactRevision));
    }
  }

  @Override
  public void replaced(long revision) {
    publishedRevision = revision;
    submit(() -> core.lost(revision));
  }

  @Override
  public void held(boolean held) {
    core.hold(held);
  }

  /** Ends the watches that a change of users or roles no longer permits; see {@link WatchAccess}. */
  public void accessChanged(AccessChange change) {
    WatchCore current = core;
    if (current.streamCount() > 0) {
      current.access().changed(change);
      submit(() -> current.access().enforce());
    }
  }

  /** The store holds something else from now on: whoever had not seen all changes up to this revision is cancelled as compacted. */
  public void rebased(long revision) {
    publishedRevision = revision;
    submit(() -> core.rebased(revision));
  }

  /**
   * Ends all streams.
   *
   * @param then run on the watch thread once none is left, at once when it has ended
   */
  public void endAll(Status reason, Runnable then) {
    if (!running) {
      then.run();
      return;
    }
    submit(
        () -> {
          core.closeAll(reason);
          then.run();
        });
  }

  /**
   * Ends all watches and streams, and forgets the revision: the store starts over with another history.
   *
   * @param then run on the watch thread once no stream is left, at once when it has ended
   */
  public void startOver(Status reason, Runnable then) {
    if (!running) {
      then.run();
      return;
    }
    submit(
        () -> {
          core.startOver(reason);
          publishedRevision = 1;
          then.run();
        });
  }

  /** Whether clients take turns to read history; see {@link HistoryTurns}. */
  public void shareHistory(boolean enabled) {
    sharesHistory = enabled;
    submit(() -> {});
  }

  /** The watchers that are furthest behind, of one user or, when that is empty, of all. */
  public CompletableFuture<List<LaggingWatcher>> lagging(String user, int limit) {
    return core.behindCount() == 0
        ? CompletableFuture.completedFuture(List.of())
        : CompletableFuture.supplyAsync(() -> LaggingWatchers.of(core, user, limit), this::submit);
  }

  /** Watchers, cancelled ones that still hold their id included. */
  public int watchers() {
    return core.watcherCount();
  }

  /** Watchers that are reading history, because they began in the past or their client is slow. */
  public int slowWatchers() {
    return core.behindCount();
  }

  public int streams() {
    return core.streamCount();
  }

  /** Events handed to streams since the start. */
  public long events() {
    return core.eventCount();
  }

  @Override
  public void collect(MetricsText out) {
    out.gauge("etcd_debugging_mvcc_watcher_total", "Total number of watchers.", watchers())
        .gauge("etcd_debugging_mvcc_watch_stream_total", "Total number of watch streams.", streams())
        .gauge("etcd_debugging_mvcc_slow_watcher_total", "Total number of unsynced slow watchers.", slowWatchers())
        .gauge("etcd_debugging_mvcc_pending_events_total", "Total number of pending events to be sent.", queuedChanges.get())
        .gauge("kvorum_watch_queued_bytes", "Bytes of changes that are queued for delivery to watchers.", queuedBytes.get())
        .counter("etcd_debugging_mvcc_events_total", "Total number of events sent by this member.", events());
    times.collect(out);
  }

  WatchMemory memory() {
    return memory;
  }

  boolean running() {
    return running;
  }

  WatchStream open(WatchSink sink) {
    WatchStream stream = new WatchStream(sink, bounds, memory, WatchClient.CURRENT.get());
    submit(() -> core.open(stream));
    return stream;
  }

  /** The call of this stream is over. */
  void closed(WatchStream stream) {
    submit(() -> core.close(stream, null));
  }

  void ready(WatchStream stream) {
    submit(stream::drain);
  }

  /** @param refusal why the caller may not watch this, null when it may */
  void create(WatchStream stream, WatchCreateRequest request, Principal principal, String refusal) {
    request(stream, () -> createNow(stream, request, refusal != null ? refusal : core.access().admit(stream, request, principal), 0));
  }

  void cancel(WatchStream stream, long watchId) {
    request(stream, () -> core.cancel(stream, watchId));
  }

  void progress(WatchStream stream) {
    request(stream, () -> core.progress(stream));
  }

  /** On the watch thread; see {@link WatchCore#create}. */
  void createNow(WatchStream stream, WatchCreateRequest request, String refusal, long shown) {
    core.create(stream, request, refusal, () -> publishedRevision, nanoClock.getAsLong(), shown);
  }

  /** What to call on the watch thread alone; another one after a failure. */
  WatchCore core() {
    return core;
  }

  /** A request of a kind that is not known: no answer. */
  void unknown(WatchStream stream) {
    request(stream, () -> {});
  }

  private void request(WatchStream stream, Runnable action) {
    submit(
        () -> {
          if (!stream.closed()) {
            long began = times.now();
            action.run();
            times.recordControl(began);
            stream.requestDone();
          }
        });
  }

  void submit(Runnable command) {
    queue.add(command);
    if (parked) {
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    while (running) {
      try {
        round();
      } catch (RuntimeException | Error e) {
        failed(e);
      }
    }
    for (Runnable left = queue.poll(); left != null; left = queue.poll()) {
      left.run();
    }
    // Unavailable, as when a connection breaks: clients resume elsewhere. At "watch canceled" they would give up.
    core.closeAll(EtcdError.SERVER_STOPPED.status());
  }

  /** Clients resume at their own revision, so ending every stream loses nothing, whereas going on from a half-made step could. */
  private void failed(Throwable cause) {
    LOG.log(System.Logger.Level.ERROR, "watch delivery failed; closing all watch streams, clients open them again", cause);
    WatchCore failed = core;
    core = cores.get();
    failed.closeAll(EtcdError.SERVER_STOPPED.status());
  }

  private void round() {
    int count = 0;
    Runnable command = null;
    while (count++ < COMMANDS_PER_ROUND && (command = queue.poll()) != null) {
      command.run();
    }
    if (command == null && lostRevision > core.revision()) {
      core.lost(lostRevision);
    }
    long now = nanoClock.getAsLong();
    memory.retry(now);
    boolean inTurns = sharesHistory;
    boolean more = inTurns ? core.catchUpInTurns() : core.catchUp();
    long wait = Math.min(core.tick(now), memory.nanosUntilRetry());
    if (!more && queue.isEmpty()) {
      park(inTurns ? Math.min(wait, core.nanosUntilTurn()) : wait);
    }
  }

  private void park(long nanos) {
    parked = true;
    if (queue.isEmpty() && running) {
      coreLock.release();
      LockSupport.parkNanos(this, nanos);
      coreLock.acquireUninterruptibly();
    }
    parked = false;
  }

  /** Ends all streams with {@code etcdserver: server stopped} and the thread. */
  @Override
  public void close() {
    if (!running) {
      return;
    }
    running = false;
    LockSupport.unpark(thread);
    try {
      thread.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
