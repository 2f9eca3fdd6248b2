package io.kvorum.server.apply;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.internal.SeedPosition;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Writes the source's rows into a standby's history. The methods stop at a row that does not fit,
 * and return the reason.
 */
final class SourceRowWriter {
  private static final byte[] NOTHING = new byte[0];

  /**
   * For a lease that was removed while its row was in the log. The next comparison of the leases
   * corrects the TTL.
   */
  private static final long PROVISIONAL_TTL_SECONDS = 60;

  private final Writes writes;
  private final LeaseState leases;

  SourceRowWriter(Writes writes, LeaseState leases) {
    this.writes = writes;
    this.leases = leases;
  }

  /**
   * Repeats watch events as ordinary writes, one transaction for each revision, and checks that
   * they give the source's versions.
   */
  Optional<String> replay(Iterator<SourceRow> rows) {
    WriteTxn txn = writes.begin();
    try {
      while (rows.hasNext()) {
        SourceRow row = rows.next();
        long revision = row.getPair().getModRevision();
        if (txn.changed() && revision != txn.revision()) {
          writes.end(txn);
          txn = writes.begin();
        }
        if (revision != writes.revision() + 1 || !replay(txn, row)) {
          return Optional.of(
              "revision "
                  + revision
                  + " of the source does not continue the history of this cluster");
        }
      }
      return Optional.empty();
    } finally {
      writes.end(txn);
    }
  }

  private boolean replay(WriteTxn txn, SourceRow row) {
    KeyValue pair = row.getPair();
    byte[] key = pair.getKey().toByteArray();
    if (key.length == 0) {
      return false;
    }
    if (row.getDelete()) {
      return txn.deleteRange(key, NOTHING) == 1;
    }
    Record previous = txn.get(key);
    long created = previous == null ? pair.getModRevision() : previous.createRevision();
    if (pair.getCreateRevision() != created
        || pair.getVersion() != (previous == null ? 1 : previous.version() + 1)) {
      return false;
    }
    if (pair.getLease() != 0 && !leases.contains(pair.getLease())) {
      leases.grant(
          LeaseGrantRequest.newBuilder()
              .setID(pair.getLease())
              .setTTL(PROVISIONAL_TTL_SECONDS)
              .build());
    }
    txn.put(key, pair.getValue().toByteArray(), pair.getLease());
    return true;
  }

  /**
   * Stores the rows of a snapshot with their own revisions and versions. Compaction has left gaps
   * between them.
   */
  Optional<String> copy(Iterator<SourceRow> rows) {
    return write(rows, end().toBuilder(), WriteTxn::copy);
  }

  /** As {@link #copy}, but the rows stay invisible. It moves the position to the last row. */
  Optional<String> stage(List<SourceRow> rows, SeedPosition.Builder position) {
    return write(rows.iterator(), position, WriteTxn::stage);
  }

  /** Returns the position behind all rows of the store's revision. */
  SeedPosition end() {
    return SeedPosition.newBuilder().setMain(writes.revision()).setSub(Integer.MAX_VALUE).build();
  }

  private Optional<String> write(
      Iterator<SourceRow> rows, SeedPosition.Builder last, BiConsumer<WriteTxn, Change> store) {
    WriteTxn txn = writes.begin();
    try {
      while (rows.hasNext()) {
        SourceRow row = rows.next();
        long revision = row.getPair().getModRevision();
        if (revision < last.getMain()
            || (revision == last.getMain() && row.getSub() <= last.getSub())
            || row.getSub() < 0) {
          return Optional.of(
              "the rows of the source's snapshot are out of order at revision " + revision);
        }
        last.setMain(revision).setSub(row.getSub());
        Change change = change(txn, row);
        store.accept(txn, change);
        leases.changed(change);
      }
      return Optional.empty();
    } finally {
      writes.end(txn);
    }
  }

  private static Change change(WriteTxn txn, SourceRow row) {
    KeyValue pair = row.getPair();
    byte[] key = pair.getKey().toByteArray();
    long main = pair.getModRevision();
    if (key.length == 0) {
      // etcdutl marks a bumped revision with such a row, and it counts for the hash.
      return new Change(false, key, main, row.getSub(), NOTHING, 0, 0, 0, 0);
    }
    Record previous = txn.get(key);
    long previousLease = previous == null ? 0 : previous.lease();
    if (row.getDelete()) {
      return new Change(
          true,
          key,
          main,
          row.getSub(),
          KeyValueCodec.tombstone(key, main),
          0,
          0,
          0,
          previousLease);
    }
    byte[] encoded =
        KeyValueCodec.put(
            key,
            pair.getCreateRevision(),
            main,
            pair.getVersion(),
            pair.getValue().toByteArray(),
            pair.getLease());
    return new Change(
        false,
        key,
        main,
        row.getSub(),
        encoded,
        pair.getCreateRevision(),
        pair.getVersion(),
        pair.getLease(),
        previousLease);
  }

  /** Moves to a later revision. etcd's format needs a row for it. */
  void skipTo(long revision, boolean compact) {
    SourceRow marker =
        SourceRow.newBuilder().setPair(KeyValue.newBuilder().setModRevision(revision)).build();
    stage(List.of(marker), end().toBuilder());
    writes.jumpTo(revision, compact ? revision : -1);
  }
}
