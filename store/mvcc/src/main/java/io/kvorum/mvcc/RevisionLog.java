package io.kvorum.mvcc;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The chain of revision segments: what was written, in revision order, with no idea of keys' order or liveness. The index sits on top of it.
 * Written by the apply thread alone, read by any thread through pinned views.
 */
public interface RevisionLog extends AutoCloseable {
  /**
   * Appends one record to the active segment, cutting to the next file when the budget demands it. Revisions ascend by (main, sub); main revisions may have
   * gaps. Apply thread.
   *
   * @throws java.io.UncheckedIOException when the disk is full and the reserve used up; nothing was appended, and the same call succeeds once there is space
   * @throws IllegalStateException after a failed fsync: the process must end
   */
  void append(long main, int sub, byte[] key, byte[] encoded, boolean tombstone, long lease);

  /** Appends consecutive changes of one main revision. It fails like {@link #append}, except that the first changes may have been appended. */
  default void appendAll(List<Change> changes) {
    changes.forEach(change -> append(change.main(), change.sub(), change.key(), change.encoded(), change.delete(), change.lease()));
  }

  /**
   * All records appended so far, pinned until closed. Cheap: one reference count. Any thread. Records appended later may be seen too, or not: the reader bounds
   * its revisions.
   */
  View view();

  /** The pinned view. */
  interface View extends AutoCloseable {
    /** The record at a revision, or null if it is not (or no longer) held. */
    Record find(long main, int sub);

    /** As {@link #find}, for a put that the index names. It reads nothing from the disk before the record is used. */
    default Record findPut(long main, int sub, int length) {
      return find(main, sub);
    }

    /** Records with main revision in {@code [from, to]} in revision order, until the visitor says stop. */
    void forEach(long from, long to, Visitor visitor);

    /** As the other one, but begins at sub-revision {@code fromSub} of {@code from}. */
    default void forEach(long from, int fromSub, long to, Visitor visitor) {
      forEach(from, to, record -> (record.main() == from && record.sub() < fromSub) || visitor.visit(record));
    }

    /**
     * As {@link #forEach}, for callers that pass records on or hash them: each record is compared with its checksum first.
     *
     * @throws java.io.UncheckedIOException around a {@link StoreCorruptException}
     */
    default void forEachVerified(long from, long to, Visitor visitor) {
      forEach(from, to, visitor);
    }

    /** Compares the revisions and tombstone marks of all records with their checksums, before a scan of everything; fails as {@link #forEachVerified}. */
    default void verifySideFiles() {}

    /**
     * All (key, main, sub, tombstone, lease, length), for building the index: in unsigned key order over the whole log (a merge of the segments' sorted side
     * files) and in revision order within a key, so that the tree is built bottom-up. Does not touch the records themselves.
     */
    void forEachKey(KeyVisitor visitor);

    @Override
    void close();
  }

  /** Sees one record, which is valid as long as the view. */
  @FunctionalInterface
  interface Visitor {
    /** @return whether to go on */
    boolean visit(Record record);
  }

  /** Sees one stored revision of a key. */
  @FunctionalInterface
  interface KeyVisitor {
    void visit(byte[] key, long main, int sub, boolean tombstone, long lease, int recordBytes);
  }

  /**
   * Tells which records are still needed; asked by background rewrites, from any thread.
   *
   * <p>A dead put may be dropped at once. A dead tombstone must stay while the newest older record of its key in the log is a put: otherwise that put would
   * come back to life when the index is rebuilt.
   */
  @FunctionalInterface
  interface Liveness {
    boolean isLive(byte[] key, long main, int sub);

    /** How these answers differ from earlier ones, so that a rewrite need not ask about every record. */
    default Progress progress() {
      return new Progress(Progress.UNKNOWN_PASS, new RevisionSet(), 0);
    }

    /** Segments were replaced. Their files are deleted only when the views that were taken earlier are closed. */
    default void replaced() {}

    /** The keys that the reserve holds tombstones for. */
    default DiskSpace.Keys liveKeys() {
      return DiskSpace.Keys.NONE;
    }
  }

  /**
   * What one compaction pass has found dead.
   *
   * @param pass its number; records that were live after pass {@code pass - 1} still are, unless {@code died} has their main revision
   * @param deadBytes of all the dead records in the log, also those that earlier passes found
   */
  record Progress(long pass, RevisionSet died, long deadBytes) {
    public static final long UNKNOWN_PASS = -1;
  }

  /** Bytes of encoded records held. */
  long sizeBytes();

  /** Seals the active segment, forces it, and writes the manifest naming all live segments; returns when durable. */
  void checkpoint(Manifest manifest) throws IOException;

  /** See {@link MvccStore#beginCheckpoint}. */
  default CompletableFuture<Void> beginCheckpoint(Manifest manifest, Runnable progress) throws IOException {
    checkpoint(manifest);
    return CompletableFuture.completedFuture(null);
  }

  /** The newest durable manifest (at first the one that the log was opened with), or null for a new log. */
  Manifest manifest();

  /**
   * The durable facts beside the list of segments, which the log itself keeps.
   *
   * @param index last applied log index
   * @param term its term
   * @param revision newest revision (also when its record was compacted away)
   * @param compactRevision the floor, -1 before any compaction
   * @param machineState the server's own state
   */
  record Manifest(long index, long term, long revision, long compactRevision, byte[] machineState) {}

  /**
   * Rewrites sealed segments in the background, dropping what is dead: enough of them that at most 1.3 times the live bytes remain, or all of them. Completes when the old files are out of
   * the live set. On disk this takes effect with the next checkpoint only: a fall-back to the last one must find all that was live then, or the replay would
   * count versions anew.
   */
  CompletableFuture<Void> rewrite(Liveness liveness, boolean all);

  /** Free disk space is below the reserve, or the next segment file could not be allocated. Cheap; any thread. */
  boolean spaceLow();

  /** The free space, with a reserve that has room to delete these keys. Cheap; any thread. */
  default DiskSpace diskSpace(DiskSpace.Keys live) {
    return DiskSpace.UNLIMITED;
  }

  /** False while the disk has no room for the next segment file. */
  default boolean canAllocate() {
    return true;
  }

  /** Waits for the first segment file, and throws if anything but a full disk has prevented it. */
  default void requireWritable() throws IOException {}

  /** Whether a few records fit even on a full disk, because a file for them is allocated already. Any thread. */
  default boolean takesSmallWrites() {
    return canAllocate();
  }

  /** Much was sealed since the last checkpoint, or a rewrite waits for a manifest that lets the old files go; and a checkpoint is short now. */
  boolean wantsCheckpoint();

  /**
   * Gets what a checkpoint would have to wait for done in the background: cuts a long active segment off. Asked again and again (cheap; apply thread), until the answer is
   * yes.
   *
   * @return whether a checkpoint is short now
   */
  default boolean prepareCheckpoint() {
    return true;
  }

  /** A damage that was found in the files and is not repaired yet. Any thread. */
  default Optional<StoreCorruptException> damage() {
    return Optional.empty();
  }

  /** See {@link MvccStore#repairsDamage}. */
  default boolean repairsDamage() {
    return false;
  }

  /** See {@link MvccStore#scrub}. */
  default Optional<MvccStore.ScrubPosition> scrub(MvccStore.ScrubPosition from, long bytes) throws IOException {
    return Optional.empty();
  }

  /** Names the store that repairs cooperate with. */
  default void ownedBy(Owner owner) {}

  /** The store above a log, as a repair needs it. */
  interface Owner {
    Owner NONE = new Owner() {};

    /** Whether the calling thread is in a write transaction. */
    default boolean isInTransaction() {
      return false;
    }

    /** Ends the calling thread's transaction, which will never be published or made durable. */
    default void abandonTransaction() {}

    /** Requests a {@link RevisionLog#rewrite} and a view of the newest segments, and does not wait for them. */
    default void dropDeadRecords() {}

    /** Whether the record at this revision holds the key's current value. */
    default boolean isCurrent(byte[] key, long main, int sub) {
      return true;
    }
  }

  /** The newest checkpoint's files, pinned until closed; its checkpoint is that manifest. Any thread. */
  SnapshotFiles snapshot();

  /** Begins an attempt to receive a snapshot. The previous attempt must be closed, and its install must not be pending. Any thread. */
  IncomingSnapshot receive(List<SnapshotFiles.Entry> offered);

  /**
   * Replaces all segments and the manifest by a received snapshot, durably and atomically; afterwards {@link #manifest} and {@link #view} show it. Views
   * that are open keep reading the old segments. Running rewrites are abandoned (their futures complete).
   *
   * @throws StoreCorruptException if a file does not match its checksum; the old state stays
   */
  void install(Path receivedDirectory) throws IOException;

  /** Removes all records above a main revision. The next checkpoint makes that durable. Open views and running rewrites are treated as by {@link #install}. */
  void truncate(long main) throws IOException;

  @Override
  void close();
}
