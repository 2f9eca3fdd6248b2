package io.kvorum.mvcc.store;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.RevisionSet;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.StoreObserver;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.index.DropSink;
import io.kvorum.mvcc.index.IndexBuilder;
import io.kvorum.mvcc.index.IndexView;
import io.kvorum.mvcc.index.KeyIndex;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The store over a revision log.
 *
 * <p>The apply thread alone changes keys, revision and floor. It shares the index with the compactor under one lock, held for a transaction or a publish, so
 * never across a thread hop. Readers pin the published view, and wait for the lock only while a snapshot replaces a large index.
 */
public final class VersionedStore implements MvccStore {
  private static final long FIRST_REVISION = 1;
  private static final long NEVER_COMPACTED = -1;

  /** Each change may split a leaf of the index while the published view holds the original. Without this bound a large batch could double the index. */
  private static final int UNPUBLISHED_INDEX_CHANGES_MAX = 1_024;

  /** A snapshot's data may take half of the heap, so the present data can stay beside it only up to this fraction. */
  private static final int KEPT_DURING_INSTALL_DIVISOR = 8;

  private static final int LISTED_LEASED_KEYS_DIVISOR = 32;

  private static final long GENERATION_CHECK_MILLIS = 10;

  private final RevisionLog log;
  private final WorkListener work;
  private final AppendedRecords records;
  private final Compactor compactor;
  private final CompactionHashes hashes = new CompactionHashes();
  private final ReentrantLock writer = new ReentrantLock();
  private final AtomicLong inUseBytes = new AtomicLong();

  private final LongAdder openViews = new LongAdder();
  private final Runnable viewClosed = openViews::decrement;
  private volatile StoreObserver observer = StoreObserver.NONE;

  private KeyIndex index;
  /** It is set by opening or installing, and only the thread that does so or applies reads it. */
  private Checkpoint checkpoint;
  private LeasedKeys leased;
  private long revision;
  private long floor;

  /** Ended transactions or a compaction that readers do not see yet. */
  private boolean unpublished;

  /** The floor that the whole index was compacted to, at most the published one. */
  private long indexedFloor;

  /** What the pass to that floor found. Loading a state skips a number, so that nothing known about the former state is built upon. */
  private RevisionLog.Progress indexedPass;

  private final AtomicLong passes = new AtomicLong();

  /** The next publish starts the compaction pass that a truncation has requested. */
  private boolean truncated;

  private boolean inTransaction;
  private int changesSinceIndexPublished;

  private long leasedKeyBytes;
  private volatile long heapBytes;

  /** A transaction was half written when the disk failed. Nothing is published or made durable any more. */
  private boolean abandoned;

  /** Counts replacements of the whole state, so that a compaction pass notices. */
  private volatile long generation;

  private volatile StoreView published;
  private volatile DiskSpace.Keys publishedKeys = DiskSpace.Keys.NONE;

  private VersionedStore(RevisionLog log, WorkListener work) {
    this.work = work;
    this.log = log;
    this.records = new AppendedRecords(log);
    this.compactor = new Compactor(this, hashes);
  }

  /**
   * Opens or creates a store. The caller holds the data directory's lock.
   *
   * @throws StoreCorruptException naming the file, when a segment or the manifest is damaged or missing
   */
  public static MvccStore open(Path directory, MvccOptions options) throws IOException {
    SegmentedRevisionLog log = SegmentedRevisionLog.open(directory, options);
    try {
      log.verifyAtOpen(options.verifiedAtOpenBytesMax());
    } catch (IOException | RuntimeException e) {
      log.close();
      throw e;
    }
    return open(log, directory, options.work());
  }

  /**
   * Builds the index and publishes the log's state. The store owns the log from here on.
   *
   * @throws StoreCorruptException if the log's keys are not in order
   */
  public static VersionedStore open(RevisionLog log, Path directory) throws IOException {
    return open(log, directory, WorkListener.NONE);
  }

  /** As the other method, and reports the progress of building the index. */
  public static VersionedStore open(RevisionLog log, Path directory, WorkListener work) throws IOException {
    VersionedStore store = new VersionedStore(log, work);
    try {
      store.load(directory, _ -> {});
      log.ownedBy(store.new RepairHooks());
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
    return store;
  }

  private final class RepairHooks implements RevisionLog.Owner {
    @Override
    public boolean isInTransaction() {
      return writer.isHeldByCurrentThread() && inTransaction;
    }

    @Override
    public void abandonTransaction() {
      abandon();
    }

    @Override
    public void dropDeadRecords() {
      compactor.rewriteIfIdle();
    }

    @Override
    public boolean isCurrent(byte[] key, long main, int sub) {
      try (ReadView view = view()) {
        Record current = view.get(key);
        return current != null && current.main() == main && current.sub() == sub;
      }
    }
  }

  private void load(Path directory, Consumer<Checkpoint> beforePublish) throws StoreCorruptException {
    RevisionLog.Manifest manifest = log.manifest();
    revision = manifest == null ? FIRST_REVISION : manifest.revision();
    floor = manifest == null ? NEVER_COMPACTED : manifest.compactRevision();
    indexedFloor = floor;
    indexedPass = new RevisionLog.Progress(passes.addAndGet(2), new RevisionSet(), 0);
    hashes.clear();
    checkpoint =
        manifest == null ? Checkpoint.NONE : new Checkpoint(manifest.index(), manifest.term(), manifest.revision(), manifest.machineState());
    AtomicLong recordedBytes = new AtomicLong();
    LeasedKeys keys = new LeasedKeys(Runtime.getRuntime().maxMemory() / LISTED_LEASED_KEYS_DIVISOR);
    RevisionLog.View view = log.view();
    try {
      IndexBuilder builder = new IndexBuilder(floor, DropSink.NONE);
      work.begin(WorkStep.INDEX, log.sizeBytes());
      view.forEachKey(
          (key, main, sub, tombstone, lease, recordBytes) -> {
            keys.add(key, builder.add(key, main, sub, tombstone, recordBytes), tombstone, lease);
            recordedBytes.setPlain(recordedBytes.getPlain() + recordBytes);
            work.advance(WorkStep.INDEX, recordBytes);
          });
      index = builder.build();
    } catch (IllegalArgumentException e) {
      view.close();
      throw new StoreCorruptException(directory, e.getMessage());
    }
    long deadBytes = recordedBytes.get() - index.storedBytes();
    if (deadBytes > 0) {
      compactor.request();
    }
    inUseBytes.set(log.sizeBytes() - deadBytes);
    leased = keys.done();
    leasedKeyBytes = leased.heapBytes();
    updateHeapBytes();
    try {
      beforePublish.accept(checkpoint);
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
    swap(new StoreView(index.current(), view, revision, floor));
    compactor.start();
  }

  @Override
  public Checkpoint checkpoint() {
    return checkpoint;
  }

  @Override
  public WriteTxn begin() {
    List<Change> kept = new ArrayList<>(1);
    return begin(kept::add, kept);
  }

  @Override
  public WriteTxn begin(Consumer<Change> listener) {
    return begin(listener, List.of());
  }

  private WriteTxn begin(Consumer<Change> listener, List<Change> kept) {
    if (inTransaction) {
      throw new IllegalStateException("a transaction is running");
    }
    writer.lock();
    inTransaction = true;
    leased = null;
    return new Transaction(this, index, records, revision, floor, listener, kept);
  }

  void added(int bytes) {
    work.advance(WorkStep.APPLY, bytes);
    inUseBytes.addAndGet(bytes);
    if (++changesSinceIndexPublished >= UNPUBLISHED_INDEX_CHANGES_MAX) {
      changesSinceIndexPublished = 0;
      published.advanceIndex(index.current());
    }
  }

  /** Within a transaction, removes the records above the store's revision, after showing each one. The index shrinks in place, because the heap may not hold two. */
  void truncate(Consumer<Record> removed) {
    try (RevisionLog.View view = log.view()) {
      view.forEach(
          revision + 1,
          Long.MAX_VALUE,
          record -> {
            inUseBytes.addAndGet(-record.length());
            removed.accept(record);
            work.advance(WorkStep.APPLY, record.length());
            return true;
          });
      log.truncate(revision);
    } catch (IOException failed) {
      abandon();
      throw new UncheckedIOException(failed);
    } catch (RuntimeException failed) {
      abandon();
      throw failed;
    }
    byte[] next = null;
    do {
      next = index.truncate(next, revision);
      published.advanceIndex(index.current());
    } while (next != null);
    records.release();
    // The truncation has abandoned any rewrite, and the published view still pins the removed files.
    compactor.request();
    truncated = true;
    unpublished = true;
  }

  void leasedKeysChanged(long byBytes) {
    leasedKeyBytes += byBytes;
  }

  private void updateHeapBytes() {
    heapBytes = index.heapBytes() + leasedKeyBytes;
  }

  @Override
  public long heapBytes() {
    return heapBytes;
  }

  /** Lets go of the lock, which the compactor and {@link #close} would wait for in vain. */
  void abandon() {
    if (!abandoned) {
      abandoned = true;
      writer.unlock();
    }
  }

  void ended(long newRevision) {
    if (abandoned) {
      return;
    }
    unpublished |= newRevision != revision;
    revision = newRevision;
    updateHeapBytes();
    records.release();
    inTransaction = false;
    writer.unlock();
  }

  @Override
  public void compact(long at) {
    if (at > revision) {
      throw new RevisionException.Future();
    }
    if (at <= floor) {
      throw new RevisionException.Compacted(floor);
    }
    writer.lock();
    try {
      hashes.floorMoved(floor, at);
      floor = at;
      unpublished = true;
      compactor.request();
    } finally {
      writer.unlock();
    }
  }

  @Override
  public void publish() {
    if (!unpublished || abandoned) {
      return;
    }
    boolean passDue = floor != published.floor() || truncated;
    truncated = false;
    writer.lock();
    try {
      unpublished = false;
      swap(new StoreView(index.current(), log.view(), revision, floor));
    } finally {
      writer.unlock();
    }
    if (passDue) {
      compactor.start();
    }
  }

  /** Publishes the same state again in its compacted form, unless changes wait for the apply thread to publish them. */
  void republishIfIdle() {
    writer.lock();
    try {
      if (!unpublished && !abandoned && published != null) {
        swap(new StoreView(index.current(), log.view(), revision, floor));
      }
    } finally {
      writer.unlock();
    }
  }

  private void swap(StoreView next) {
    StoreView before = published;
    published = next;
    changesSinceIndexPublished = 0;
    records.published(next);
    publishedKeys = new DiskSpace.Keys(index.live(), index.liveKeyBytes(), index.longestKeyBytes());
    if (before != null && !before.isReleased()) {
      before.release();
    }
  }

  @Override
  public ReadView view() {
    StoreView pinned = pin();
    if (pinned == null) {
      throw new StoreClosedException();
    }
    openViews.increment();
    return new PinnedView(pinned, viewClosed, work);
  }

  /** The newest published state, acquired; null when the store is closed. */
  StoreView pin() {
    StoreView newest = published;
    while (newest != null && !newest.acquire()) {
      if (newest == published) {
        // It stands in for a state that an install has withdrawn, and the install holds the lock.
        if (writer.isHeldByCurrentThread()) {
          throw new IllegalStateException("an install cannot read the state that it has withdrawn");
        }
        writer.lock();
        writer.unlock();
      }
      newest = published;
    }
    return newest;
  }

  @Override
  public long revision() {
    return newest().revision();
  }

  @Override
  public long compactRevision() {
    return newest().floor();
  }

  private StoreView newest() {
    StoreView newest = published;
    if (newest == null) {
      throw new StoreClosedException();
    }
    return newest;
  }

  @Override
  public CompletableFuture<Void> physicalCompaction() {
    return compactor.physical();
  }

  @Override
  public boolean isCompacting() {
    return compactor.isBusy();
  }

  @Override
  public Optional<ReadView.HashResult> compactionHash(long at) {
    return hashes.at(at);
  }

  @Override
  public CompletableFuture<Void> defragment() {
    return compactor.defragment();
  }

  /** One slice of an index compaction; null also when the state was replaced since the pass began. */
  byte[] compactIndex(byte[] from, DropSink sink, PassStart pass) {
    if (!lockDuring(pass.generation())) {
      return null;
    }
    try {
      long before = index.storedBytes();
      byte[] next = index.compact(from, pass.pinned().floor(), sink);
      inUseBytes.addAndGet(index.storedBytes() - before);
      // These views would hold the original of every pruned leaf, which could double the index.
      if (pass.pinned() != published) {
        pass.pinned().advanceIndex(index.current());
      }
      if (!unpublished && published != null) {
        published.advanceIndex(index.current());
      }
      updateHeapBytes();
      return next;
    } finally {
      writer.unlock();
    }
  }

  /** Takes the lock unless the state is replaced first. A pass must not wait through an install, because it holds the former index. */
  private boolean lockDuring(long passGeneration) {
    try {
      while (passGeneration == generation) {
        if (writer.tryLock(GENERATION_CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
          if (passGeneration == generation) {
            return true;
          }
          writer.unlock();
        }
      }
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the compaction pass was interrupted", e);
    }
  }

  /** @param pinned null when the store is closed */
  record PassStart(StoreView pinned, long generation, long number) {}

  /** Takes the lock, so that the view and the generation belong to the same side of an install. */
  PassStart beginPass() {
    writer.lock();
    try {
      return new PassStart(pin(), generation, passes.incrementAndGet());
    } finally {
      writer.unlock();
    }
  }

  long generation() {
    return generation;
  }

  /** A pass has taken the whole index to a floor. */
  void indexed(long at, RevisionLog.Progress pass, long passGeneration) {
    if (lockDuring(passGeneration)) {
      indexedFloor = at;
      indexedPass = pass;
      writer.unlock();
    }
  }

  /** Lets the log drop what the newest published state does not need. */
  CompletableFuture<Void> rewrite(boolean all) {
    writer.lock();
    try {
      return log.rewrite(liveness(), all);
    } finally {
      writer.unlock();
    }
  }

  /**
   * Holds the index alone, so that it pins no files while they are rewritten; of a state that was replaced it lets nothing be dropped. It goes by the floor that
   * the index was taken to: what a newer floor has made dead is counted off by the pass to come, which must still find it.
   */
  private RevisionLog.Liveness liveness() {
    IndexView keys = newest().index();
    long compacted = indexedFloor;
    long now = generation;
    RevisionLog.Progress progress = new RevisionLog.Progress(indexedPass.pass(), indexedPass.died(), log.sizeBytes() - inUseBytes.get());
    return new RevisionLog.Liveness() {
      @Override
      public boolean isLive(byte[] key, long main, int sub) {
        return now != generation || StoreView.survives(keys, compacted, key, main, sub);
      }

      @Override
      public RevisionLog.Progress progress() {
        return now == generation ? progress : RevisionLog.Liveness.super.progress();
      }

      @Override
      public DiskSpace.Keys liveKeys() {
        return publishedKeys;
      }

      @Override
      public void replaced() {
        republishIfIdle();
      }
    };
  }

  @Override
  public long sizeBytes() {
    return log.sizeBytes();
  }

  @Override
  public long sizeInUseBytes() {
    return inUseBytes.get();
  }

  @Override
  public long openViews() {
    return openViews.sum();
  }

  @Override
  public void observe(StoreObserver newObserver) {
    observer = newObserver;
  }

  void compacted(long removed, long nanos) {
    observer.compacted(removed, nanos);
  }

  @Override
  public boolean spaceLow() {
    return log.spaceLow() || diskSpace().headroomBytes() < 0;
  }

  @Override
  public DiskSpace diskSpace() {
    return log.diskSpace(publishedKeys);
  }

  @Override
  public void requireWritable() throws IOException {
    log.requireWritable();
  }

  @Override
  public boolean takesSmallWrites() {
    return log.takesSmallWrites();
  }

  @Override
  public boolean canAllocate() {
    return log.canAllocate();
  }

  @Override
  public long checkpointIndex() {
    RevisionLog.Manifest manifest = log.manifest();
    return manifest == null ? 0 : manifest.index();
  }

  @Override
  public boolean wantsCheckpoint() {
    return log.wantsCheckpoint();
  }

  @Override
  public boolean prepareCheckpoint() {
    return log.prepareCheckpoint();
  }

  @Override
  public void checkpoint(long appliedIndex, long term, byte[] machineState) throws IOException {
    SegmentedRevisionLog.await(beginCheckpoint(appliedIndex, term, machineState, () -> {}));
  }

  @Override
  public CompletableFuture<Void> beginCheckpoint(long appliedIndex, long term, byte[] machineState, Runnable progress) throws IOException {
    if (abandoned) {
      throw new IOException("cannot take a checkpoint: a transaction is half written, because the disk failed");
    }
    AtomicLong began = new AtomicLong(System.nanoTime());
    Runnable sealed = () -> {
      progress.run();
      began.set(System.nanoTime());
    };
    return log.beginCheckpoint(new RevisionLog.Manifest(appliedIndex, term, revision, floor, machineState), sealed)
        .thenRun(() -> observer.checkpointed(System.nanoTime() - began.get()));
  }

  @Override
  public void forEachLeased(BiConsumer<byte[], Long> keyAndLease) {
    LeasedKeys keys = leased;
    if (keys == null) {
      throw new IllegalStateException("the list of leased keys is kept until the first transaction only");
    }
    keys.forEach(log, keyAndLease);
  }

  @Override
  public Optional<StoreCorruptException> damage() {
    return log.damage();
  }

  @Override
  public boolean repairsDamage() {
    return log.repairsDamage();
  }

  @Override
  public Optional<ScrubPosition> scrub(ScrubPosition from, long bytes) throws IOException {
    newest();
    return log.scrub(from, bytes);
  }

  @Override
  public Optional<byte[]> storedRecord(long main, int sub) {
    List<byte[]> found = new ArrayList<>(1);
    try (RevisionLog.View view = log.view()) {
      view.forEach(
          main,
          sub,
          main,
          record -> {
            if (record.sub() == sub) {
              found.add(record.toByteArray());
            }
            return false;
          });
    }
    return found.stream().findAny();
  }

  @Override
  public SnapshotFiles snapshot() {
    return log.snapshot();
  }

  @Override
  public IncomingSnapshot receive(List<SnapshotFiles.Entry> offered) {
    return log.receive(offered);
  }

  @Override
  public void install(Path receivedDirectory, Consumer<Checkpoint> beforePublish) throws IOException {
    writer.lock();
    try {
      log.install(receivedDirectory);
      generation = generation + 1;
      unpublished = false;
      if (heapBytes > Runtime.getRuntime().maxMemory() / KEPT_DURING_INSTALL_DIVISOR) {
        withdraw();
      }
      load(receivedDirectory, beforePublish);
    } finally {
      if (published != null && published.isReleased()) {
        // The load has failed, so the readers that wait for it find the store closed.
        published = null;
      }
      writer.unlock();
    }
  }

  @Override
  public boolean isReplacingIndex() {
    StoreView view = published;
    // An ordinary view is released only after its successor has been published.
    return view != null && view.isReleased() && view == published;
  }

  /** Lets go of the index, because the heap may not hold two. New readers wait in {@link #pin} for the next one. */
  private void withdraw() {
    StoreView former = published;
    index = new KeyIndex();
    leased = null;
    published = StoreView.released(index.current(), former);
    records.published(published);
    former.release();
  }

  @Override
  public void close() {
    compactor.close();
    writer.lock();
    try {
      StoreView last = published;
      published = null;
      records.release();
      if (last != null) {
        last.release();
      }
    } finally {
      writer.unlock();
    }
    log.close();
  }
}
