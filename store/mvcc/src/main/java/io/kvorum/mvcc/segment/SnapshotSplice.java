package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Lets a snapshot continue a member's own checkpoint, so that the member stores no record twice.
 * Both are states of one history. Up to the checkpoint's revision R, the member therefore has every
 * record that the snapshot needs, however the two are cut into segments. The new state consists of:
 *
 * <ol>
 *   <li>the member's own segments;
 *   <li>a <em>substitute tombstone</em> for each key whose newest own record is a put that the
 *       snapshot lacks. The sender has compacted that put, and perhaps also the tombstone after it;
 *   <li>the snapshot's records above R.
 * </ol>
 *
 * <p>A substitute has revision R, which is below the snapshot's compaction, so no reader sees it.
 * The real deletion happened later, at most at that compaction, whose revision the substitute keeps
 * in its otherwise unused lease column. A member whose own revision lies between the two cannot
 * continue its checkpoint with a snapshot that contains this substitute.
 *
 * <p>The rows of the snapshot up to R are compared with the member's own. No value is read.
 */
final class SnapshotSplice implements AutoCloseable {
  /** One segment of substitutes is collected on the heap, up to this many bytes. */
  private static final int SUBSTITUTE_BYTES_MAX = 2 << 20;

  /** The snapshot cannot continue the checkpoint. It has to be received in full. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    RefusedException(long revision) {
      super(
          "the snapshot differs from this member's own records at revision "
              + revision
              + ", so the next attempt receives all of it");
    }
  }

  private final SegmentFiles files;
  private final WorkListener work;
  private final RevisionLog.Manifest own;
  private final RevisionLog.Manifest offered;
  private final SegmentSet set;

  /** For each own segment, the positions of the records that the snapshot has too. */
  private final List<BitSet> shared;

  SnapshotSplice(
      SegmentFiles files,
      WorkListener work,
      Checkpointer.Durable checkpoint,
      RevisionLog.Manifest offered) {
    this.files = files;
    this.work = work;
    this.own = checkpoint.manifest().facts();
    this.offered = offered;
    this.set = new SegmentSet(checkpoint.segments());
    this.shared = set.segments().stream().map(_ -> new BitSet()).toList();
  }

  /** Whether a checkpoint has records, and none above its revision, as a seeding standby has. */
  static boolean canContinue(Checkpointer.Durable checkpoint) {
    if (checkpoint.segments().isEmpty()) {
      return false;
    }
    OffsetTable last = checkpoint.segments().getLast().table();
    return last.main(last.count() - 1) <= checkpoint.manifest().facts().revision();
  }

  /** Compares the rows up to the own revision. Call it for each segment of the snapshot. */
  void compare(StreamRows rows) throws RefusedException {
    for (int i = 0; i < rows.count() && rows.main(i) <= own.revision(); i++) {
      boolean substitute = rows.tombstone(i) && rows.lease(i) != 0;
      if (substitute ? rows.lease(i) > own.revision() : !agrees(rows, i)) {
        throw new RefusedException(rows.main(i));
      }
    }
    work.advance(WorkStep.REBUILD, rows.bytes().length);
  }

  private boolean agrees(StreamRows rows, int row) {
    int place = set.placeOf(rows.main(row), rows.sub(row));
    int position = place < 0 ? -1 : table(place).positionOf(rows.main(row), rows.sub(row));
    if (position < 0) {
      // The sender may still store a dead record that this member has removed.
      return rows.main(row) <= own.compactRevision();
    }
    shared.get(place).set(position);
    return table(place).crc(position) == rows.crc(row)
        && table(place).length(position) == rows.length(row)
        && table(place).tombstone(position) == rows.tombstone(row);
  }

  private OffsetTable table(int place) {
    return set.segments().get(place).table();
  }

  /** Writes the substitutes after all comparisons, and adds their segments to a list. */
  void writeSubstitutes(List<Segment> written) throws IOException {
    if (offered.revision() < own.revision() || offered.compactRevision() < own.compactRevision()) {
      throw new RefusedException(own.revision());
    }
    for (int place = 0; place < shared.size(); place++) {
      int lacking = shared.get(place).previousClearBit(table(place).count() - 1);
      if (lacking >= 0 && table(place).main(lacking) > offered.compactRevision()) {
        throw new RefusedException(table(place).main(lacking));
      }
    }
    Substitutes substitutes = new Substitutes(written);
    try {
      new KeyMerge(set.segments()).forEach(substitutes);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    substitutes.endKey();
    substitutes.flush();
  }

  /** Sees the own records in key order, and decides by the newest record of each key. */
  private final class Substitutes implements RevisionLog.KeyVisitor {
    private final List<Segment> written;
    private final List<byte[]> pending = new ArrayList<>();
    private long pendingChunks;
    private int nextSub;
    private byte[] key = new byte[0];
    private long main;
    private int sub;
    private boolean put;

    Substitutes(List<Segment> written) {
      this.written = written;
      OffsetTable last = table(shared.size() - 1);
      int position = last.count() - 1;
      this.nextSub = last.main(position) == own.revision() ? last.sub(position) + 1 : 0;
    }

    @Override
    public void visit(
        byte[] nextKey, long atMain, int atSub, boolean tombstone, long lease, int recordBytes) {
      if (!Arrays.equals(key, nextKey)) {
        try {
          endKey();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      key = nextKey;
      main = atMain;
      sub = atSub;
      put = !tombstone;
      work.advance(WorkStep.REBUILD, nextKey.length);
    }

    void endKey() throws IOException {
      if (!put) {
        return;
      }
      int place = set.placeOf(main, sub);
      if (shared.get(place).get(table(place).positionOf(main, sub))) {
        return;
      }
      if (offered.compactRevision() <= own.revision()) {
        throw new RefusedException(main);
      }
      pending.add(KeyValueCodec.tombstone(key, own.revision()));
      pendingChunks += ChunkBudget.chunksOf(pending.getLast().length);
      if (pendingChunks * ChunkBudget.CHUNK_BYTES >= SUBSTITUTE_BYTES_MAX) {
        flush();
      }
    }

    void flush() throws IOException {
      if (pending.isEmpty()) {
        return;
      }
      ActiveSegment target = files.create(SegmentSize.exact(pendingChunks, pending.size()));
      try {
        for (byte[] encoded : pending) {
          target.append(
              own.revision(), nextSub++, encoded, encoded.length, true, offered.compactRevision());
        }
        written.add(files.seal(target, () -> {}));
      } finally {
        files.discard(target);
      }
      pending.clear();
      pendingChunks = 0;
    }
  }

  @Override
  public void close() {
    set.release();
  }
}
