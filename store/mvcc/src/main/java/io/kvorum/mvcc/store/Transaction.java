package io.kvorum.mvcc.store;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.RangeSize;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.index.KeyIndex;
import io.kvorum.mvcc.index.RevisionCursor;
import io.kvorum.mvcc.index.Scan;
import io.kvorum.mvcc.segment.Prefetcher;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/** The running transaction of the apply thread. */
final class Transaction implements WriteTxn {
  private static final byte[] NO_VALUE = new byte[0];

  /** A range is deleted in steps, each of at most this many keys and about this many bytes of keys. */
  private static final int STEP_KEYS = 1_024;

  private static final int STEP_BYTES = 1 << 20;

  private final VersionedStore store;
  private final KeyIndex index;
  private final AppendedRecords records;
  private final long base;
  private final long floor;
  private final Consumer<Change> listener;
  private final List<Change> kept;
  private final RevisionCursor cursor = new RevisionCursor();
  private int changes;
  private boolean ended;

  /** Newest revision that was copied or advanced to; 0 in a transaction of own changes. */
  private long copied;

  /** Lowest main revision that a copy may still have. */
  private long lowest;

  /**
   * @param base the store's revision before the transaction
   * @param floor the compacted revision
   * @param listener receives each change that is not a copy
   * @param kept what {@link #end} returns
   */
  Transaction(VersionedStore store, KeyIndex index, AppendedRecords records, long base, long floor, Consumer<Change> listener, List<Change> kept) {
    this.listener = listener;
    this.kept = kept;
    this.store = store;
    this.index = index;
    this.records = records;
    this.base = base;
    this.floor = floor;
    this.lowest = base + 1;
  }

  @Override
  public long revision() {
    return copied > 0 ? copied : changes == 0 ? base : base + 1;
  }

  @Override
  public boolean changed() {
    return revision() != base;
  }

  @Override
  public Change putValue(byte[] key, ByteBuffer value, long lease) {
    checkOwn();
    if (key.length == 0) {
      throw new IllegalArgumentException("empty key");
    }
    long main = base + 1;
    long createRevision = main;
    long version = 1;
    long previousLease = 0;
    if (index.seek(key, cursor) && cursor.next() && !cursor.tombstone()) {
      Record previous = Reader.existing(records, cursor);
      createRevision = previous.createRevision();
      version = previous.version() + 1;
      previousLease = previous.lease();
    }
    byte[] encoded = KeyValueCodec.put(key, createRevision, main, version, value, lease);
    return append(new Change(false, key, main, changes, encoded, createRevision, version, lease, previousLease));
  }

  @Override
  public long deleteRange(byte[] key, byte[] end) {
    checkOwn();
    KeyRange range = KeyRange.of(key, end);
    if (range.single()) {
      return delete(key) ? 1 : 0;
    }
    int before = changes;
    for (byte[] from = range.from(); from != null; ) {
      from = deleteStep(from, range.to());
    }
    return changes - before;
  }

  /** Deletes the first live keys of a range. Returns where to go on, or null when none is left. */
  private byte[] deleteStep(byte[] from, byte[] to) {
    // The scan must be over before the first change, which may alter nodes in place.
    List<Change> tombstones = new ArrayList<>();
    Scan scan = index.current().scan(from, to);
    long bytes = 0;
    boolean full = false;
    while (!full && scan.nextLive(Reader.NEWEST, cursor)) {
      tombstones.add(tombstone(scan.key(), changes + tombstones.size()));
      bytes += tombstones.getLast().key().length;
      full = tombstones.size() == STEP_KEYS || bytes >= STEP_BYTES;
    }
    if (tombstones.isEmpty()) {
      return null;
    }
    try {
      records.appendAll(tombstones);
    } catch (RuntimeException e) {
      store.abandon();
      throw e;
    }
    index.addTombstones(tombstones);
    for (Change change : tombstones) {
      count(change);
      changes++;
      listener.accept(change);
    }
    return full ? tombstones.getLast().key() : null;
  }

  private boolean delete(byte[] key) {
    if (!index.seek(key, cursor) || !cursor.next() || cursor.tombstone()) {
      return false;
    }
    append(tombstone(key, changes));
    return true;
  }

  /** Returns the deletion of the live key at which the cursor stands. */
  private Change tombstone(byte[] key, int sub) {
    long main = base + 1;
    return new Change(true, key, main, sub, KeyValueCodec.tombstone(key, main), 0, 0, 0, Reader.existing(records, cursor).lease());
  }

  /** Takes a change of the key that the index last sought. */
  private Change append(Change change) {
    store(change);
    changes++;
    listener.accept(change);
    return change;
  }

  private void store(Change change) {
    try {
      records.append(change.main(), change.sub(), change.key(), change.encoded(), change.delete(), change.lease());
    } catch (RuntimeException e) {
      store.abandon();
      throw e;
    }
    index.add(change.main(), change.sub(), change.delete(), change.encoded().length);
    count(change);
  }

  private void count(Change change) {
    store.added(change.encoded().length);
    countLease(change);
  }

  private void countLease(Change change) {
    if ((change.lease() == 0) != (change.previousLease() == 0)) {
      store.leasedKeysChanged(change.lease() == 0 ? -LeasedKeys.heapBytes(change.key()) : LeasedKeys.heapBytes(change.key()));
    }
  }

  @Override
  public void copy(Change change) {
    stage(change);
    copied = change.main();
  }

  @Override
  public void stage(Change change) {
    checkCopy(change.main());
    index.seek(change.key(), cursor);
    store(change);
    lowest = change.main();
  }

  @Override
  public void discardStaged(Consumer<Change> reattached) {
    checkCopy(base + 1);
    Reader before = reader();
    store.truncate(
        staged -> {
          byte[] key = staged.key();
          if (key.length == 0 || !index.current().find(key, Reader.NEWEST, cursor) || cursor.main() != staged.main() || cursor.sub() != staged.sub()) {
            return;
          }
          Record kept = before.get(key, base);
          Change undone = new Change(false, key, 0, 0, NO_VALUE, 0, 0, kept == null ? 0 : kept.lease(), staged.tombstone() ? 0 : staged.lease());
          if (undone.lease() != undone.previousLease()) {
            countLease(undone);
            reattached.accept(undone);
          }
        });
  }

  @Override
  public void advance(long revision) {
    checkCopy(revision + 1);
    copied = revision;
    lowest = revision + 1;
  }

  private void checkCopy(long main) {
    checkOpen();
    if (changes > 0) {
      throw new IllegalStateException("copies and own changes do not mix");
    }
    if (main < lowest) {
      throw new IllegalArgumentException("revision " + main + " is below " + lowest);
    }
  }

  @Override
  public RangeResult range(RangeQuery query) {
    checkOpen();
    return reader().range(query, resolve(query.revision()));
  }

  @Override
  public Iterator<Record> scan(byte[] key, byte[] end, long revision) {
    checkOpen();
    return reader().scan(KeyRange.of(key, end), resolve(revision));
  }

  @Override
  public void prefetch(List<Record> wanted, Record.Part part) {
    Prefetcher.prefetch(wanted, part);
  }

  private long resolve(long revision) {
    if (revision <= 0) {
      return Reader.NEWEST;
    }
    // An explicit revision means the state before the transaction at the latest, as in etcd.
    Reader.check(revision, floor, base);
    return revision;
  }

  @Override
  public Record get(byte[] key) {
    checkOpen();
    return reader().get(key, Reader.NEWEST);
  }

  @Override
  public RangeSize size(byte[] from, byte[] to) {
    checkOpen();
    return index.current().sizes().of(from, to);
  }

  @Override
  public List<Change> end() {
    checkOpen();
    ended = true;
    store.ended(revision());
    return kept;
  }

  private Reader reader() {
    return new Reader(index.current(), records);
  }

  private void checkOwn() {
    checkOpen();
    if (copied > 0) {
      throw new IllegalStateException("copies and own changes do not mix");
    }
  }

  private void checkOpen() {
    if (ended) {
      throw new IllegalStateException("the transaction has ended");
    }
  }
}
