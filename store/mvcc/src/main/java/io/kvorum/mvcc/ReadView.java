package io.kvorum.mvcc;

import java.util.Iterator;
import java.util.List;

/**
 * The store as it was when the newest batch was published: immutable, read by any thread. An open view pins the segments that it
 * reads; close it soon. Records obtained from it die with it.
 */
public interface ReadView extends AutoCloseable {
  /** Newest revision in this view; 1 for an empty store. */
  long revision();

  /** Reads below it are refused; -1 before any compaction. */
  long compactRevision();

  /**
   * @throws RevisionException if the query's revision is below the compacted floor or above {@link #revision}
   */
  RangeResult range(RangeQuery query);

  /**
   * The live records of a range in key order, read one at a time. The parameters are those of a {@link RangeQuery}.
   *
   * @throws RevisionException as {@link #range}
   */
  default Iterator<Record> scan(byte[] key, byte[] end, long revision) {
    return range(new RangeQuery(key, end, revision, 0, false)).records().iterator();
  }

  /**
   * Returns how many keys a scan of a range visits, in O(log n). The parameters are those of a {@link RangeQuery}.
   *
   * <p>Deleted keys count until a compaction has removed them from the index, and keys that are newer than this view may count. The result therefore
   * differs between members, and must not decide how an entry is applied.
   */
  long indexedKeys(byte[] key, byte[] end);

  /** Newest live record of a key at this view's revision, or null. */
  Record get(byte[] key);

  /**
   * The record of a key as of a main revision (its newest change at or below it), or null when it was absent or deleted then.
   *
   * @throws RevisionException as {@link #range}
   */
  Record getAt(byte[] key, long revision);

  /** Asks the disk for those of these records that are not in memory, all at once. It waits only for the tables that locate them. */
  default void prefetch(List<Record> records, Record.Part part) {}

  /** The sizes of the keys, which stay valid after {@link #close}. During a very large batch or a compaction, they may include changes above {@link #revision}. */
  KeySizes sizes();

  /**
   * Visits the changes from revision {@code main.sub} on, in revision order, until the visitor returns false. The records stay valid as long as this view.
   *
   * @throws RevisionException.Compacted if {@code main} is below the compacted floor (equal is allowed)
   */
  void changes(long main, int sub, RevisionLog.Visitor visitor);

  /**
   * All records that logically survive compaction, whatever is still stored, in revision order, until the visitor says stop: what etcd would hold. The same ones each time.
   *
   * @throws java.io.UncheckedIOException around a {@link StoreCorruptException} when a checksum does not match; so does {@link #hash}
   */
  void history(RevisionLog.Visitor visitor);

  /**
   * etcd's HashKV at a revision (BBOLT facts, section 4), over the rows that logically survive compaction. 0 = this view's revision.
   *
   * @throws RevisionException as {@link #range}
   */
  HashResult hash(long revision);

  /** Returns the hash that this view would have after a compaction at {@code floor}, if it can. The result names the floor that applies. */
  default HashResult hash(long revision, long floor) {
    return hash(revision);
  }

  /**
   * @param hash CRC-32C
   * @param compactRevision the floor, -1 before any compaction
   * @param hashRevision the revision that was hashed
   */
  record HashResult(int hash, long compactRevision, long hashRevision) {}

  @Override
  void close();
}
