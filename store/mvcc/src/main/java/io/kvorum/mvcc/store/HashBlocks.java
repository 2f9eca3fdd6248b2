package io.kvorum.mvcc.store;

import io.kvorum.mvcc.ReadView.HashResult;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionSet;
import io.kvorum.mvcc.index.RevisionCursor;
import io.kvorum.mvcc.index.Scan;
import io.kvorum.mvcc.segment.SideFileRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Computes a hash that covers nearly the same rows as the previous one. The checksums of the rows
 * are kept in small blocks, and only the blocks that have lost a row are read again. If that would
 * be much of the store, as after a start, the checksums come from the side files instead. An
 * instance serves either {@link #hash} or {@link #hashNewest}, and one thread at a time.
 */
final class HashBlocks {
  private static final int BLOCK_ROWS = 32;
  private static final long BLOCK_BYTES = 64 << 10;

  /** With values of 2 KiB, the side files are about this many times smaller than the records. */
  private static final int SIDE_FILE_RATIO = 16;

  /**
   * The surviving rows after the previous block, up to main revision {@code last}.
   *
   * @param sum null if one of the rows has died since they were read
   */
  private record Block(long last, int rows, long bytes, Crc32cSum sum) {}

  private List<Block> blocks = new ArrayList<>();

  void clear() {
    blocks = new ArrayList<>();
  }

  /** Must be called with every revision that a compaction removes from the index. */
  void invalidate(RevisionSet died) {
    long first = 0;
    long nextDead = died.next(first);
    for (int i = 0; i < blocks.size(); i++) {
      Block block = blocks.get(i);
      nextDead = nextDead < first ? died.next(first) : nextDead;
      if (nextDead <= block.last()) {
        blocks.set(i, new Block(block.last(), 0, 0, null));
      }
      first = block.last() + 1;
    }
  }

  /**
   * Computes the hash that etcd takes while it compacts from an earlier floor to the view's: the
   * rows up to the earlier floor that are the newest of their keys, then every row between the two.
   *
   * @param earlierFloor not below that of the previous call
   * @param stopped once it is true, the result is meaningless and the blocks must be cleared
   */
  HashResult hash(StoreView view, long earlierFloor, BooleanSupplier stopped) {
    Hasher hasher = new Hasher(view);
    Crc32cSum sum =
        update(
            new BlockReader(view, hasher, view.floor(), prefersSideFiles(), stopped), earlierFloor);
    view.log()
        .forEachVerified(
            earlierFloor + 1,
            view.floor(),
            record -> {
              hasher.feed(record);
              return !stopped.getAsBoolean();
            });
    return new HashResult(sum.then(hasher.takeSum()).crc(), earlierFloor, view.floor());
  }

  /**
   * Computes HashKV at the view's revision, where {@link Hasher#isRegular} must hold. Neither the
   * revision nor the floor may be lower than in the previous call.
   *
   * @param readAll whether to read and verify every row
   */
  HashResult hashNewest(StoreView view, boolean readAll) {
    if (readAll) {
      clear();
      view.log().verifySideFiles();
    } else if (!blocks.isEmpty() && view.floor() > 0) {
      invalidateSuperseded(view);
    }
    Hasher hasher = new Hasher(view);
    Crc32cSum sum =
        update(
            new BlockReader(
                view, hasher, view.revision(), !readAll && prefersSideFiles(), () -> false),
            view.revision());
    return new HashResult(sum.crc(), view.floor(), view.revision());
  }

  /**
   * Finds the changed blocks from the index alone. A row that has left the hash never returns, and
   * all live rows are in it. A block with as many rows as live keys is therefore unchanged.
   */
  private void invalidateSuperseded(StoreView view) {
    long[] lasts = blocks.stream().mapToLong(Block::last).toArray();
    int[] live = new int[lasts.length + 1];
    Scan keys = view.index().scan(null, null);
    RevisionCursor at = new RevisionCursor();
    while (keys.nextLive(view.revision(), at)) {
      int found = Arrays.binarySearch(lasts, at.main());
      live[found < 0 ? -found - 1 : found]++;
    }
    for (int i = 0; i < lasts.length && (i == 0 || lasts[i - 1] < view.floor()); i++) {
      if (live[i] != blocks.get(i).rows()) {
        blocks.set(i, new Block(lasts[i], 0, 0, null));
      }
    }
  }

  private boolean prefersSideFiles() {
    return blocks.stream().filter(block -> block.sum() == null).count() * SIDE_FILE_RATIO
        >= blocks.size();
  }

  /** Reads the invalid blocks and the new rows up to a revision, and returns the sum of all. */
  private Crc32cSum update(BlockReader reader, long last) {
    if (reader.fromSideFiles) {
      reader.view.log().verifySideFiles();
    }
    List<Block> known = blocks;
    blocks = new ArrayList<>(known.size());
    long first = 0;
    for (Block block : known) {
      if (block.sum() == null) {
        reader.read(first, block.last());
      } else {
        add(block);
      }
      first = block.last() + 1;
    }
    if (first <= last) {
      reader.read(first, last);
    }
    Crc32cSum sum = Hasher.bucketSum();
    for (Block block : blocks) {
      sum = sum.then(block.sum());
    }
    return sum;
  }

  /** Joins small neighbours, so that the number of blocks follows the number of live keys. */
  private void add(Block block) {
    Block previous = blocks.isEmpty() ? null : blocks.getLast();
    if (previous == null
        || (block.rows() > 0
            && (previous.rows() + block.rows() > BLOCK_ROWS
                || previous.bytes() + block.bytes() > BLOCK_BYTES))) {
      blocks.add(block);
      return;
    }
    blocks.set(
        blocks.size() - 1,
        new Block(
            block.last(),
            previous.rows() + block.rows(),
            previous.bytes() + block.bytes(),
            previous.sum().then(block.sum())));
  }

  /** Cuts the surviving rows into blocks. The rows of one main revision stay together. */
  private final class BlockReader {
    private final StoreView view;
    private final Hasher hasher;
    private final long asOf;
    private final boolean fromSideFiles;
    private final SideFileRows sideFiles = new SideFileRows();
    private final BooleanSupplier stopped;
    private long main;
    private int rows;
    private long bytes;

    /** Hashes the rows above the floor, and those that are the newest at revision {@code asOf}. */
    BlockReader(
        StoreView view, Hasher hasher, long asOf, boolean fromSideFiles, BooleanSupplier stopped) {
      this.view = view;
      this.hasher = hasher;
      this.asOf = asOf;
      this.fromSideFiles = fromSideFiles;
      this.stopped = stopped;
    }

    void read(long first, long last) {
      view.log()
          .forEach(
              first,
              last,
              record -> {
                accept(record);
                return !stopped.getAsBoolean();
              });
      endBlock(last);
    }

    private void accept(Record record) {
      if (record.main() != main && (rows >= BLOCK_ROWS || bytes >= BLOCK_BYTES)) {
        endBlock(main);
      }
      main = record.main();
      if (main > view.floor()
          || hasher.isNewest(record, fromSideFiles ? sideFiles.key(record) : record.key(), asOf)) {
        if (fromSideFiles) {
          hasher.feedChecksum(record);
        } else {
          hasher.feed(record);
        }
        rows++;
        bytes += record.length();
      }
    }

    private void endBlock(long last) {
      add(new Block(last, rows, bytes, hasher.takeSum()));
      rows = 0;
      bytes = 0;
    }
  }
}
