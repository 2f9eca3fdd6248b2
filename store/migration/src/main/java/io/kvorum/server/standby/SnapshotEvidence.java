package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.internal.SourceRow;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;

/**
 * Judges whether a snapshot continues a store's history, when the source has compacted the store's
 * revision and so has no hash for it.
 *
 * <ul>
 *   <li>A row up to the store's revision must equal the store's. A later row of a key that was
 *       created by then must have the store's creation revision and a higher version. Anything else
 *       is a contradiction.
 *   <li>Each row that agrees is a witness: the two histories were the same at its revision, or at
 *       its key's creation.
 *   <li>After the newest witness, the source may have been rolled back. Each key that the store
 *       wrote since then must therefore live on in a later version. If one is gone, a deletion and
 *       a rollback look alike, which is a doubt.
 * </ul>
 */
final class SnapshotEvidence {
  /** One mismatch that stays is enough, so the keys beyond this many are not remembered. */
  private static final int MISMATCHES_MAX = 10_000;

  private final ReadView store;
  private final long floor;

  /**
   * The keys whose last row so far is not what the store has. An unfinished compaction leaves rows
   * that a later one replaces.
   */
  private final Set<ByteString> mismatched = new HashSet<>();

  /** The store's keys that have a later version, by their position in key order. */
  private final BitSet updated = new BitSet();

  private long witnessed;
  private long foreignRevision;

  private SnapshotEvidence(ReadView store, long floor) {
    this.store = store;
    this.floor = floor;
  }

  /**
   * Reads the snapshot once, and throws {@link DivergedException} if its old rows are not the
   * store's. That holds for a store with an incomplete seed too.
   */
  static SnapshotEvidence of(ReadView store, SeedPlan.Rows rows, long floor) throws IOException {
    SnapshotEvidence evidence = new SnapshotEvidence(store, floor);
    if (store.revision() > 1) {
      rows.forEach(evidence::inspect);
    }
    if (!evidence.mismatched.isEmpty()) {
      throw new DivergedException(
          "up to revision "
              + store.revision()
              + ", at least "
              + evidence.mismatched.size()
              + " keys of the source differ from those of this cluster");
    }
    return evidence;
  }

  private void inspect(SourceRow row) throws DivergedException {
    KeyValue theirs = row.getPair();
    ByteString key = theirs.getKey();
    long main = theirs.getModRevision();
    if (key.isEmpty()) {
      if (main > store.revision()) {
        throw new DivergedException(
            "the source was restored or promoted by force, and continued at revision " + main);
      }
      return;
    }
    Record ours = store.get(key.toByteArray());
    if (main > store.revision()) {
      if (main <= floor) {
        mismatched.remove(key);
      }
      if (!row.getDelete() && theirs.getCreateRevision() <= store.revision()) {
        inspectUpdate(ours, theirs);
      }
    } else if (row.getDelete()
        ? ours == null
        : ours != null && LocalHistory.pair(ours).equals(theirs)) {
      mismatched.remove(key);
      witnessed = row.getDelete() ? witnessed : Math.max(witnessed, main);
    } else if (mismatched.size() < MISMATCHES_MAX) {
      mismatched.add(key);
    }
  }

  private void inspectUpdate(Record ours, KeyValue theirs) {
    if (ours != null
        && ours.createRevision() == theirs.getCreateRevision()
        && ours.version() < theirs.getVersion()) {
      witnessed = Math.max(witnessed, ours.createRevision());
      updated.set(SeedPlan.position(store, ours.key()));
    } else {
      foreignRevision = theirs.getModRevision();
    }
  }

  /**
   * Makes the checks that need a complete store.
   *
   * @param accepted whether a person has overruled doubts
   */
  void requireContinuation(boolean accepted) throws DivergedException {
    if (foreignRevision != 0) {
      throw new DivergedException(
          "revision "
              + foreignRevision
              + " of the source changes a key whose creation revision or version does not fit the"
              + " history of this cluster");
    }
    long missing = 0;
    Iterator<Record> keys = store.scan(new byte[1], new byte[1], 0);
    for (int position = 0; !accepted && keys.hasNext(); position++) {
      missing += keys.next().main() > witnessed && !updated.get(position) ? 1 : 0;
    }
    if (missing > 0) {
      throw DivergedException.doubt(
          "the source has compacted revision "
              + store.revision()
              + " and lacks "
              + missing
              + " of the keys that this cluster received last");
    }
  }
}
