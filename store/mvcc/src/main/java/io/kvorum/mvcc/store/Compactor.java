package io.kvorum.mvcc.store;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.RevisionSet;
import io.kvorum.mvcc.index.DropSink;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Removes in the background what the floor has made dead. The floor itself moves at once, so this only reclaims space.
 *
 * <ol>
 *   <li>Take the index through slices of some thousand keys, each under the writer's lock (a fraction of a millisecond), with a pause as long as the slice
 *       between two: the apply thread never waits for more than one.
 *   <li>Count off the bytes of what was dropped, and note its revisions: the next steps look at those alone.
 *   <li>Keep the hash of the history as it was found.
 *   <li>Let the log rewrite its segments by the newest published state, then publish anew, so that nothing pins the old files.
 * </ol>
 *
 * At most one pass runs and one waits: requests that come meanwhile join the waiting one. A crash at any point loses nothing: on disk records go only with
 * a checkpoint whose manifest names the floor; what is dead then but still stored is left out when the index is next built, and a pass is requested.
 */
final class Compactor implements AutoCloseable {
  private static final System.Logger LOGGER = System.getLogger(Compactor.class.getName());
  private static final long PAUSE_NANOS_MAX = 5_000_000;
  private static final long CLOSE_SECONDS = 10;

  private final VersionedStore store;
  private final CompactionHashes hashes;
  private final ExecutorService worker =
      Executors.newSingleThreadExecutor(
          task -> {
            Thread thread = new Thread(task, "mvcc-compactor");
            thread.setDaemon(true);
            return thread;
          });

  private CompletableFuture<Void> waiting;
  private CompletableFuture<Void> running;

  /** Kept after it has ended, so that a caller who asks late still learns of a failure. */
  private CompletableFuture<Void> lastRequested = CompletableFuture.completedFuture(null);

  private CompletableFuture<Void> lastRewrite = CompletableFuture.completedFuture(null);

  /** Everything that was requested is published: the waiting pass will find its floor. */
  private boolean ready;

  private volatile boolean closed;

  Compactor(VersionedStore store, CompactionHashes hashes) {
    this.store = store;
    this.hashes = hashes;
  }

  /** Asks for a pass; it begins with the next {@link #start}, not earlier: before, it would not see what it was asked for. */
  synchronized void request() {
    ready = false;
    if (waiting == null) {
      waiting = new CompletableFuture<>();
      lastRequested = waiting;
    }
  }

  /** Begins what was requested, unless a pass runs; then it follows. */
  synchronized void start() {
    ready = true;
    next();
  }

  private synchronized void next() {
    if (!ready || waiting == null || running != null || closed) {
      return;
    }
    running = waiting;
    waiting = null;
    CompletableFuture<Void> pass = running;
    worker.execute(() -> run(pass));
  }

  /** Completes with the last pass that was requested. */
  synchronized CompletableFuture<Void> physical() {
    return lastRequested.copy();
  }

  /** Unlike {@link #physical}, this adds nothing to a pending future, so it can be polled. */
  synchronized boolean isBusy() {
    return !lastRequested.isDone();
  }

  /** A rewrite of everything, behind the passes that were requested. The caller may be an event loop, so it takes no lock of the store. */
  CompletableFuture<Void> defragment() {
    return physical()
        .handle((done, failure) -> null)
        .thenComposeAsync(ignored -> store.rewrite(true), worker)
        .thenRun(store::republishIfIdle);
  }

  /** Lets the log drop what earlier passes have found dead, unless a pass will do so. The caller takes no lock of the store. */
  synchronized void rewriteIfIdle() {
    if (!closed && !isBusy() && lastRewrite.isDone()) {
      lastRewrite = CompletableFuture.completedFuture(null).thenComposeAsync(_ -> store.rewrite(false), worker).whenCompleteAsync((_, _) -> store.republishIfIdle(), worker);
    }
  }

  private void run(CompletableFuture<Void> pass) {
    long began = System.nanoTime();
    try {
      long removed = index();
      store
          .rewrite(false)
          .whenComplete(
              (done, failure) -> {
                store.compacted(removed, System.nanoTime() - began);
                finish(pass, failure);
              });
    } catch (RuntimeException e) {
      finish(pass, e);
    }
  }

  private void finish(CompletableFuture<Void> pass, Throwable failure) {
    synchronized (this) {
      running = null;
    }
    if (failure == null) {
      store.republishIfIdle();
      pass.complete(null);
    } else {
      if (!closed) {
        LOGGER.log(System.Logger.Level.WARNING, "compaction pass failed; the next one will do its work", failure);
      }
      pass.completeExceptionally(failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure);
    }
    next();
  }

  /** Returns how many revisions were taken out. */
  private long index() {
    VersionedStore.PassStart start = store.beginPass();
    StoreView pinned = start.pinned();
    if (pinned == null) {
      return 0;
    }
    AtomicLong removed = new AtomicLong();
    long generation = start.generation();
    try {
      long number = start.number();
      OptionalLong earlierFloor = hashes.earlierFloor(pinned.floor());
      RevisionSet died = new RevisionSet();
      DropSink dropped =
          (main, _) -> {
            died.add(main);
            removed.setPlain(removed.getPlain() + 1);
          };
      byte[] next = null;
      do {
        long begin = System.nanoTime();
        next = store.compactIndex(next, dropped, start);
        long slice = System.nanoTime() - begin;
        if (next != null) {
          LockSupport.parkNanos(Math.min(slice, PAUSE_NANOS_MAX));
        }
      } while (next != null && !closed);
      if (next == null) {
        RevisionLog.Progress progress = new RevisionLog.Progress(number, died, 0);
        hashes.take(pinned, earlierFloor, progress, () -> closed || generation != store.generation());
        store.indexed(pinned.floor(), progress, generation);
      }
    } finally {
      pinned.release();
    }
    return removed.get();
  }

  @Override
  public void close() {
    closed = true;
    CompletableFuture<Void> never;
    synchronized (this) {
      never = waiting;
      waiting = null;
    }
    if (never != null) {
      never.completeExceptionally(new IllegalStateException("the store was closed"));
    }
    worker.shutdown();
    try {
      if (!worker.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        LOGGER.log(System.Logger.Level.WARNING, "the compactor did not stop within {0} s", CLOSE_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
