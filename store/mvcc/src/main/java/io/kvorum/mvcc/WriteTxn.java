package io.kvorum.mvcc;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * One write transaction: all of its changes share one main revision with ascending sub-revisions. Used by the apply thread alone, one at a time. There is
 * no roll-back: the caller validates first.
 */
public interface WriteTxn {
  /** Newest revision that reads of this transaction see: the store's before the first change, the new one after it. */
  long revision();

  /** Whether anything was changed. */
  boolean changed();

  /** Puts a pair. The previous live record is available by {@link #get} before the call. */
  default Change put(byte[] key, byte[] value, long lease) {
    return putValue(key, ByteBuffer.wrap(value == null ? new byte[0] : value), lease);
  }

  /** As {@link #put}, with the remaining bytes of a buffer, which stays unchanged. */
  Change putValue(byte[] key, ByteBuffer value, long lease);

  /**
   * Deletes the live keys of a range in key order, with one tombstone each.
   *
   * @param end as in {@link RangeQuery}
   * @return the number of deleted keys
   */
  long deleteRange(byte[] key, byte[] end);

  /**
   * Takes a change as another store made it: with its revision, encoded as there. Revisions ascend; main revisions may have gaps. In a transaction of copies alone,
   * whose {@link #end} returns nothing: the caller has the changes.
   *
   * @throws IllegalArgumentException if the revision is not above the store's, or behind what was copied before
   */
  void copy(Change change);

  /**
   * As {@link #copy}, but the store's revision stays, so no view shows the change. Staged changes are part of checkpoints and snapshots, and a later transaction may
   * continue their revision. {@link #advance} makes them all visible at once, and {@link #discardStaged} removes them. No other change may be made in between.
   */
  void stage(Change change);

  /**
   * Removes all staged changes. It must be the first call of the transaction.
   *
   * @param reattached hears of each key whose lease this changes; only the key and the two leases are meaningful
   */
  void discardStaged(Consumer<Change> reattached);

  /**
   * Among copies: no change up to this revision is missing. It becomes the newest one, whether or not it has a record.
   *
   * @throws IllegalArgumentException below a revision that the store or this transaction has
   */
  void advance(long revision);

  /** As {@link ReadView#range}, but sees this transaction's own changes. Records are valid until {@link #end}. */
  RangeResult range(RangeQuery query);

  /** As {@link ReadView#scan}, but sees this transaction's own changes. The iterator is valid until the next change. */
  default Iterator<Record> scan(byte[] key, byte[] end, long revision) {
    return range(new RangeQuery(key, end, revision, 0, false)).records().iterator();
  }

  /** Newest live record, own changes included, or null. Valid until {@link #end}. */
  Record get(byte[] key);

  /** As {@link KeySizes#of}, own changes included. Keys and live bytes are equal on all members; the history depends on the progress of a compaction. */
  RangeSize size(byte[] from, byte[] to);

  /**
   * Ends the transaction. Its changes become visible to readers with the next {@link MvccStore#publish}.
   *
   * @return all changes in order; empty when nothing was changed (the revision then does not move), and when a listener has received them
   */
  List<Change> end();

  /** As {@link ReadView#prefetch}. */
  default void prefetch(List<Record> records, Record.Part part) {}
}
