package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.migrate.SnapshotReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * The rows that bring a store to the state of a newer snapshot of its source. The same plan serves
 * an empty store and one that is behind. It keeps what the store has, so only the difference goes
 * through the log:
 *
 * <ol>
 *   <li>Each row of the snapshot above the store's revision is copied.
 *   <li>A key that the store has, but that has no row up to the snapshot's compacted revision, was
 *       deleted meanwhile. The source has compacted that deletion away, so the plan adds one at a
 *       revision that the final compaction removes too.
 * </ol>
 */
final class SeedPlan {
  private static final byte[] FIRST_KEY = new byte[1];

  /** The rows of a snapshot, which can be read more than once. */
  @FunctionalInterface
  interface Rows {
    void forEach(SnapshotReader.RowVisitor visitor) throws IOException;
  }

  private final ReadView store;
  private final Rows rows;
  private final long floor;

  /** The store's keys that the snapshot has too, by their position in key order. */
  private final BitSet surviving = new BitSet();

  private long newBytes;
  private long revision;
  private int nextSub;
  private boolean deletionsDue;

  private SeedPlan(ReadView store, Rows rows, long floor) {
    this.store = store;
    this.rows = rows;
    this.floor = floor;
    this.revision = Math.max(1, floor);
  }

  /**
   * Reads the snapshot once, and changes nothing.
   *
   * @param floor the snapshot's compacted revision
   */
  static SeedPlan of(ReadView store, Rows rows, long floor) throws IOException {
    SeedPlan plan = new SeedPlan(store, rows, floor);
    rows.forEach(plan::inspect);
    if (plan.revision < store.revision()) {
      throw new IOException(
          "the snapshot is at revision "
              + plan.revision
              + ", so the member that sent it is behind this cluster");
    }
    return plan;
  }

  /** Returns the snapshot's revision. */
  long revision() {
    return revision;
  }

  /** Returns the size of the snapshot's rows that the store lacks. */
  long newBytes() {
    return newBytes;
  }

  private void inspect(SourceRow row) {
    long main = row.getPair().getModRevision();
    revision = Math.max(revision, main);
    newBytes += main > store.revision() ? row.getSerializedSize() : 0;
    if (main <= floor && floor > store.revision()) {
      byte[] key = row.getPair().getKey().toByteArray();
      if (key.length > 0 && store.get(key) != null) {
        surviving.set(position(store, key));
      }
    }
  }

  /** Returns how many of the store's keys are below this one. */
  static int position(ReadView store, byte[] key) {
    return Arrays.equals(key, FIRST_KEY)
        ? 0
        : Math.toIntExact(store.range(new RangeQuery(FIRST_KEY, key, 0, 0, true)).count());
  }

  /** Reads the snapshot again, and passes on the rows to store, in revision order. Call it once. */
  void forEachRow(Consumer<SourceRow> sink) throws IOException {
    // A watch may start at the compacted revision, so the added deletions go there only if they
    // really happened there.
    long deletedAt = Math.max(floor - 1, store.revision() + 1);
    deletionsDue = floor > store.revision();
    rows.forEach(row -> {
      long main = row.getPair().getModRevision();
      if (main > deletedAt) {
        addDeletions(deletedAt, sink);
      } else if (main == deletedAt) {
        nextSub = row.getSub() + 1;
      }
      if (main > store.revision()) {
        sink.accept(row);
      }
    });
    addDeletions(deletedAt, sink);
  }

  private void addDeletions(long deletedAt, Consumer<SourceRow> sink) {
    if (!deletionsDue) {
      return;
    }
    deletionsDue = false;
    Iterator<Record> keys = store.scan(FIRST_KEY, FIRST_KEY, 0);
    for (int position = 0; keys.hasNext(); position++) {
      Record record = keys.next();
      if (!surviving.get(position)) {
        KeyValue.Builder pair =
            KeyValue.newBuilder()
                .setKey(ByteString.copyFrom(record.key()))
                .setModRevision(deletedAt);
        sink.accept(SourceRow.newBuilder().setPair(pair).setDelete(true).setSub(nextSub++).build());
      }
    }
  }
}
