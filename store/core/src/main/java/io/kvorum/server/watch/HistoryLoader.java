package io.kvorum.server.watch;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.server.share.HeapBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/** Pauses watchers while other threads read their next slice of history into the page cache. */
record HistoryLoader(MvccStore store, WatchBounds bounds, Executor readers, Executor watchThread) {
  private static final int THREADS = 4;
  private static final int QUEUED_MAX = 1_024;
  private static final long IDLE_SECONDS = 5;
  private static final int PREFETCH_RECORDS_MAX = 256;

  /** A running load holds a slice of up to 4,096 records, without their values. */
  private static final long RUNNING_BYTES = 512 << 10;

  private static final long QUEUED_BYTES = 1 << 10;

  /** For more watchers, all previous pairs are read, because matching each key would cost more. */
  private static final int MATCHED_MAX = 64;

  /**
   * The threads end when they are idle. If their queue is full, the caller reads. The loads count
   * against the heap.
   */
  static Executor newThreads(HeapBudget heap) {
    var queue = new LinkedBlockingQueue<Runnable>(QUEUED_MAX);
    var threads = new ThreadPoolExecutor(THREADS, THREADS, IDLE_SECONDS, TimeUnit.SECONDS, queue);
    threads.setThreadFactory(Thread.ofPlatform().name("watch-loader").daemon().factory());
    threads.setRejectedExecutionHandler(new ThreadPoolExecutor.CallerRunsPolicy());
    threads.allowCoreThreadTimeOut(true);
    AtomicLong pending = new AtomicLong();
    heap.countLoad(
        () -> Math.min(pending.get(), THREADS) * RUNNING_BYTES + pending.get() * QUEUED_BYTES);
    return load -> {
      pending.incrementAndGet();
      var _ =
          CompletableFuture.runAsync(load, threads)
              .whenComplete((_, _) -> pending.decrementAndGet());
    };
  }

  /** After a failure the watch thread reads the slice itself, and so handles the cause. */
  void load(long from, List<Watcher> watchers) {
    if (!watchers.isEmpty()) {
      watchers.forEach(watcher -> watcher.paused = true);
      var _ =
          CompletableFuture.supplyAsync(() -> read(from, watchers), readers)
              .exceptionally(_ -> from + bounds.sliceRevisions())
              .thenAcceptAsync(to -> watchers.forEach(watcher -> watcher.loaded(to)), watchThread);
    }
  }

  /** Returns the last revision that it has read. It uses only the final fields of the watchers. */
  private long read(long from, List<Watcher> watchers) {
    try (ReadView view = store.view()) {
      long to = HistorySlice.read(store, view, from, 0, bounds, false).lastRevision();
      readEach(view, from, to, change -> change);
      List<Watcher> withPrevious = watchers.stream().filter(w -> w.options.previous()).toList();
      if (!withPrevious.isEmpty()) {
        to = HistorySlice.read(store, view, from, to, bounds, true).lastRevision();
        readEach(view, from, to, change -> previousFor(withPrevious, view, change));
      }
      return to;
    }
  }

  private static Record previousFor(List<Watcher> watchers, ReadView view, Record change) {
    byte[] key = change.key();
    boolean wanted =
        watchers.size() > MATCHED_MAX
            || watchers.stream().anyMatch(w -> w.accepts(change.tombstone()) && w.covers(key));
    return wanted ? EncodedEvent.previous(view, change) : null;
  }

  private static void readEach(ReadView view, long from, long to, UnaryOperator<Record> needed) {
    List<Record> batch = new ArrayList<>();
    view.changes(
        from,
        0,
        change -> {
          Record record = change.main() <= to ? needed.apply(change) : null;
          if (record != null && !record.isInMemory(Record.Part.VALUE)) {
            batch.add(record);
          }
          if (batch.size() == PREFETCH_RECORDS_MAX) {
            readAndClear(view, batch);
          }
          return change.main() <= to;
        });
    readAndClear(view, batch);
  }

  private static void readAndClear(ReadView view, List<Record> batch) {
    view.prefetch(batch, Record.Part.VALUE);
    batch.forEach(record -> record.load(Record.Part.VALUE));
    batch.clear();
  }
}
