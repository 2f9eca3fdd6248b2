package io.kvorum.mvcc.store;

import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.index.RevisionCursor;
import io.kvorum.mvcc.segment.SideFileRows;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.OptionalInt;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * etcd's HashKV over the rows that logically survive compaction, whatever is still stored.
 *
 * <ol>
 *   <li>keep = for each key its newest row at or below the hashed revision q, if that is a put; nothing of a key that was deleted at q and put again at q.
 *   <li>CRC-32C over the bytes "key", then over each row up to q in revision order: all rows above the floor C; of those at or below C only kept ones.
 *   <li>If keep is empty (every key is deleted by q), the puts that survive compaction at C are hashed instead, as etcd does.
 *   <li>A row is its key (8 bytes main, '_', 8 bytes sub, for a tombstone 't'), then its stored value; etcd's tombstone holds the key alone.
 * </ol>
 */
final class Hasher {
  private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);
  private static final int ROW_KEY_BYTES = 17;

  private final StoreView view;
  private final CRC32C crc = new CRC32C();
  private final ByteBuffer rowKey = ByteBuffer.allocate(ROW_KEY_BYTES + 1);
  private final RevisionCursor at = new RevisionCursor();
  private long fedBytes;
  /** The sum of the rows before those in {@link #crc}. */
  private Crc32cSum joined = Crc32cSum.EMPTY;

  Hasher(StoreView view) {
    this.view = view;
  }

  /**
   * @param revision at or above the floor; a negative one hashes no rows
   */
  ReadView.HashResult hash(long revision, WorkListener work) {
    crc.update(BUCKET);
    if (revision > 0) {
      view.log().verifySideFiles();
      Set<ByteBuffer> again = deletedAndPutAgain(revision);
      boolean keepEmpty = view.index().count(null, null, revision) == again.size();
      view.log()
          .forEachVerified(
              0,
              revision,
              record -> {
                work.advance(WorkStep.HASH, record.length());
                if (record.main() > view.floor()
                    || (keepEmpty ? isNewest(record, view.floor()) : isNewest(record, revision) && !again.contains(ByteBuffer.wrap(record.key())))) {
                  feed(record);
                }
                return true;
              });
    }
    return new ReadView.HashResult((int) crc.getValue(), view.floor(), revision);
  }

  /** Whether the hash at a revision has exactly the rows above the floor and the live rows, so that neither exception of etcd applies. */
  boolean isRegular(long revision) {
    int again = deletedAndPutAgain(revision).size();
    return view.index().count(null, null, revision) != again && (again == 0 || revision > view.floor());
  }

  /** The sum of what every hash begins with. */
  static Crc32cSum bucketSum() {
    CRC32C crc = new CRC32C();
    crc.update(BUCKET);
    return Crc32cSum.of((int) crc.getValue(), BUCKET.length);
  }

  /** The sum of the rows that were fed since the last call. */
  Crc32cSum takeSum() {
    Crc32cSum sum = joined.then(Crc32cSum.of((int) crc.getValue(), fedBytes));
    joined = Crc32cSum.EMPTY;
    crc.reset();
    fedBytes = 0;
    return sum;
  }

  /** The keys that exist at this revision although it deleted them. */
  private Set<ByteBuffer> deletedAndPutAgain(long revision) {
    Set<ByteBuffer> keys = new HashSet<>();
    view.log()
        .forEach(
            revision,
            revision,
            record -> {
              if (record.tombstone() && view.index().find(record.key(), revision, at) && !at.tombstone()) {
                keys.add(ByteBuffer.wrap(record.key()));
              }
              return true;
            });
    return keys;
  }

  boolean isNewest(Record record, long asOf) {
    return isNewest(record, record.key(), asOf);
  }

  boolean isNewest(Record record, byte[] key, long asOf) {
    return !record.tombstone()
        && view.index().find(key, asOf, at)
        && at.main() == record.main()
        && at.sub() == record.sub();
  }

  /** As {@link #feed} for {@link #takeSum}, but joins a put's stored checksum instead of reading its value. */
  void feedChecksum(Record record) {
    OptionalInt stored = SideFileRows.crc(record);
    if (record.tombstone() || stored.isEmpty()) {
      feed(record);
      return;
    }
    feedRowKey(record);
    joined = takeSum().then(Crc32cSum.of(stored.getAsInt(), record.length()));
  }

  void feed(Record record) {
    feedRowKey(record);
    ByteBuffer value = KeyValueCodec.row(record).asByteBuffer();
    fedBytes += value.remaining();
    crc.update(value);
  }

  private void feedRowKey(Record record) {
    rowKey.clear().putLong(record.main()).put((byte) '_').putLong(record.sub());
    if (record.tombstone()) {
      rowKey.put((byte) 't');
    }
    crc.update(rowKey.array(), 0, rowKey.position());
    fedBytes += rowKey.position();
  }
}
