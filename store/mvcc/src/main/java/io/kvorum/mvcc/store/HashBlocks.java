package io.kvorum.mvcc.store;

import io.kvorum.mvcc.ReadView.HashResult;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Computes the hash that etcd takes while it compacts from an earlier floor to a new one: the rows
 * up to the earlier floor that are the newest of their keys, then every row between the two floors.
 *
 * <p>The first part is nearly the same in each compaction. Its checksums are kept in small blocks,
 * and only the blocks that have lost a row are read again. Compactor thread only.
 */
final class HashBlocks {
  private static final int BLOCK_ROWS = 32;
  private static final long BLOCK_BYTES = 64 << 10;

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
   * Hashes a view whose floor is the new one.
   *
   * @param earlierFloor not below that of the previous call
   * @param stopped once it is true, the result is meaningless and the blocks must be cleared
   */
  HashResult hash(StoreView view, long earlierFloor, BooleanSupplier stopped) {
    List<Block> known = blocks;
    blocks = new ArrayList<>(known.size());
    Hasher hasher = new Hasher(view);
    long first = 0;
    for (Block block : known) {
      if (block.sum() == null) {
        read(view, hasher, first, block.last(), stopped);
      } else {
        add(block);
      }
      first = block.last() + 1;
    }
    if (first <= earlierFloor) {
      read(view, hasher, first, earlierFloor, stopped);
    }
    Crc32cSum sum = Hasher.bucketSum();
    for (Block block : blocks) {
      sum = sum.then(block.sum());
    }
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

  private void read(StoreView view, Hasher hasher, long first, long last, BooleanSupplier stopped) {
    BlockReader reader = new BlockReader(hasher, view.floor());
    view.log()
        .forEachVerified(
            first,
            last,
            record -> {
              reader.accept(record);
              return !stopped.getAsBoolean();
            });
    reader.endBlock(last);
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
    private final Hasher hasher;
    private final long floor;
    private long main;
    private int rows;
    private long bytes;

    BlockReader(Hasher hasher, long floor) {
      this.hasher = hasher;
      this.floor = floor;
    }

    void accept(Record record) {
      if (record.main() != main && (rows >= BLOCK_ROWS || bytes >= BLOCK_BYTES)) {
        endBlock(main);
      }
      main = record.main();
      if (hasher.isNewest(record, floor)) {
        hasher.feed(record);
        rows++;
        bytes += record.length();
      }
    }

    void endBlock(long last) {
      add(new Block(last, rows, bytes, hasher.takeSum()));
      rows = 0;
      bytes = 0;
    }
  }
}
