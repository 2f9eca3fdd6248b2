package io.kvorum.mvcc;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The versioned key-value history of one member. */
public interface MvccStore extends AutoCloseable {
  /** The checkpoint that the store was opened at, {@link Checkpoint#NONE} for a new store. Later log entries are to be applied again. */
  Checkpoint checkpoint();

  /** Begins a write transaction; apply thread only, one at a time. */
  WriteTxn begin();

  /**
   * Begins a write transaction that passes each change to the listener and keeps none, so that its memory does not depend on the number of changes. The listener must not
   * use the transaction.
   */
  WriteTxn begin(Consumer<Change> listener);

  /**
   * Moves the logical floor (visible with the next publish) and queues the removal of old records.
   *
   * @throws RevisionException.Future above the current revision
   * @throws RevisionException.Compacted at or below the last compaction
   */
  void compact(long revision);

  /** Runs {@link WriteTxn#discardStaged} in a transaction of its own, for a caller that tracks no leases. */
  default void discardStaged() {
    WriteTxn txn = begin();
    txn.discardStaged(change -> {});
    txn.end();
  }

  /** Makes all ended transactions and compactions visible; apply thread only. */
  void publish();

  /** The newest published state, pinned until closed; any thread. */
  ReadView view();

  /** Newest published revision; 1 for an empty store. */
  long revision();

  /** Published floor; -1 before any compaction. */
  long compactRevision();

  /** Completes when the records that the floor made dead are out of the segments in use; their files go with the next {@link #checkpoint}. Fails if that pass failed. */
  CompletableFuture<Void> physicalCompaction();

  /** Whether a {@link #physicalCompaction} is running or waiting. Any thread may poll this. */
  default boolean isCompacting() {
    return !physicalCompaction().isDone();
  }

  /** The hash of the history that a recent compaction at this revision found, if it is kept. */
  default Optional<ReadView.HashResult> compactionHash(long revision) {
    return Optional.empty();
  }

  /** Full rewrite now; completes when done. Nothing stops meanwhile. */
  CompletableFuture<Void> defragment();

  /** Bytes of the records held (logical; never preallocated space). */
  long sizeBytes();

  /** Bytes of the records that are reachable. */
  long sizeInUseBytes();

  /** Estimates the heap that the data takes: the index, and the copies of leased keys that their leases hold. Cheap; any thread. */
  default long heapBytes() {
    return 0;
  }

  /** Views that are open. */
  default long openViews() {
    return 0;
  }

  /** Tells the observer from now on, instead of any before. */
  default void observe(StoreObserver observer) {}

  /** Free disk space is below the reserve: writes that add data should be refused. */
  boolean spaceLow();

  /** The free space and the reserve that {@link #spaceLow} compares. Cheap; any thread. */
  default DiskSpace diskSpace() {
    return DiskSpace.UNLIMITED;
  }

  /** False while the disk has no room for the next segment file. */
  default boolean canAllocate() {
    return true;
  }

  /** Waits for the first segment file, and throws if anything but a full disk has prevented it. */
  default void requireWritable() throws IOException {}

  /** Whether each write above the floor has its records here. A copy of only some keys has gaps. */
  default boolean hasEveryRevision() {
    return true;
  }

  /** Whether a few records fit even on a full disk, because a file for them is allocated already. Any thread. */
  default boolean takesSmallWrites() {
    return canAllocate();
  }

  /** The log index of the newest durable checkpoint, 0 if there is none. Any thread. */
  default long checkpointIndex() {
    return 0;
  }

  /** A checkpoint is due: much was sealed, or rewritten segments wait for a manifest that names them. Ask after each {@link #publish}. */
  boolean wantsCheckpoint();

  /**
   * Gets the long part of a checkpoint done in the background, when one is due for reasons of the caller's. Asked again and again (cheap), until the answer is yes.
   * Apply thread only.
   *
   * @return whether a checkpoint is short now
   */
  default boolean prepareCheckpoint() {
    return true;
  }

  /** Seals the active segment and writes the manifest; when it returns the state is durable apart from the log. Apply thread only. */
  void checkpoint(long index, long term, byte[] machineState) throws IOException;

  /**
   * As {@link #checkpoint(long, long, byte[])}, but writes may go on while the present state becomes durable. {@code progress} runs between sealing and the
   * manifest. It and the future's callbacks run on a thread that the store waits for, so they must neither block nor call the store.
   */
  default CompletableFuture<Void> beginCheckpoint(long index, long term, byte[] machineState, Runnable progress) throws IOException {
    checkpoint(index, term, machineState);
    return CompletableFuture.completedFuture(null);
  }

  /** Calls back for each live key that has a lease, in key order; before the first write after open or install. */
  void forEachLeased(BiConsumer<byte[], Long> keyAndLease);

  /** A damage that was found in the files and is not repaired yet. Any thread. */
  default Optional<StoreCorruptException> damage() {
    return Optional.empty();
  }

  /** Whether the store repairs damage, so that an operation which has met some may succeed soon. */
  default boolean repairsDamage() {
    return false;
  }

  /**
   * Verifies the stored files in revision order, whether or not their records are compacted. Damage starts a repair, and does not end the step.
   *
   * @param bytes it stops after about this many
   * @return where to continue; empty after the last record
   */
  default Optional<ScrubPosition> scrub(ScrubPosition from, long bytes) throws IOException {
    return Optional.empty();
  }

  /** A main revision and a sub-revision. */
  record ScrubPosition(long main, int sub) {
    public static final ScrubPosition FIRST = new ScrubPosition(0, 0);
  }

  /**
   * Returns the encoding of a stored record for another member's repair, also if it is dead or not published yet. It never waits for a transaction.
   *
   * @throws java.io.UncheckedIOException around a {@link StoreCorruptException} if this copy is damaged too
   */
  default Optional<byte[]> storedRecord(long main, int sub) {
    return Optional.empty();
  }

  /** The newest checkpoint's files, pinned until closed. Any thread. */
  SnapshotFiles snapshot();

  /** Begins an attempt to receive a snapshot. The previous attempt must be closed, and its install must not be pending. Any thread. */
  IncomingSnapshot receive(List<SnapshotFiles.Entry> offered);

  /**
   * Replaces the whole state by a snapshot: the directory holds all its files, or what {@link IncomingSnapshot#finish} has written. Durable when it
   * returns; a crash before leaves the old state whole, one after it the new. Publishes. Apply thread only.
   *
   * @throws StoreCorruptException if a file does not match its checksum; the old state stays
   */
  default void install(Path receivedDirectory) throws IOException {
    install(receivedDirectory, _ -> {});
  }

  /** As {@link #install(Path)}. {@code beforePublish} receives the snapshot's checkpoint before readers see the new state. It must not ask for a view. */
  void install(Path receivedDirectory, Consumer<Checkpoint> beforePublish) throws IOException;

  /** Whether an install has let go of the index to make room for the snapshot's. Until it ends, {@link #view} waits, so an event loop must not call that. */
  default boolean isReplacingIndex() {
    return false;
  }

  @Override
  void close();

  /**
   * @param index last applied log index
   * @param term its term
   * @param revision newest revision
   * @param machineState what the server stored beside the history
   */
  record Checkpoint(long index, long term, long revision, byte[] machineState) {
    public static final Checkpoint NONE = new Checkpoint(0, 0, 1, new byte[0]);
  }
}
