package io.kvorum.mvcc.store;

import io.kvorum.mvcc.ReadView.HashResult;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * The hashes of the most recent compactions, each over the history as it was before that
 * compaction. As in etcd, they are kept only in memory, and a compaction that the next one
 * overtakes leaves no hash.
 */
final class CompactionHashes {
  static final int KEPT_MAX = 10;

  private record Step(long from, long to) {}

  private final Deque<HashResult> kept = new ArrayDeque<>();
  private volatile Step last;

  // The blocks are valid as of the compaction pass in blocksPass. Compactor thread only.
  private final HashBlocks blocks = new HashBlocks();
  private long blocksPass = RevisionLog.Progress.UNKNOWN_PASS;

  void floorMoved(long from, long to) {
    last = new Step(from, to);
  }

  /** Returns the floor before the compaction to this one, if its hash is still to be taken. */
  OptionalLong earlierFloor(long floor) {
    Step step = last;
    boolean due = step != null && step.to() == floor && floor > 0 && at(floor).isEmpty();
    return due ? OptionalLong.of(step.from()) : OptionalLong.empty();
  }

  /**
   * Hashes a view that was pinned before a compaction pass removed the dead records.
   *
   * @param earlierFloor the previous floor when the pass began; if it is empty, no hash is taken
   * @param stopped once it is true, reading stops and no hash is kept
   */
  void take(
      StoreView view,
      OptionalLong earlierFloor,
      RevisionLog.Progress progress,
      BooleanSupplier stopped) {
    if (blocksPass + 1 != progress.pass()) {
      blocks.clear();
    }
    blocks.invalidate(progress.died());
    if (earlierFloor.isPresent()) {
      HashResult hash;
      try {
        hash = blocks.hash(view, earlierFloor.getAsLong(), stopped);
      } catch (UncheckedIOException failure) {
        // The compaction goes on without a hash, because it may be what removes the damaged record.
        StoreCorruptException.rethrowUnlessIn(failure);
        return;
      }
      if (stopped.getAsBoolean()) {
        return;
      }
      keep(hash);
    }
    blocksPass = progress.pass();
  }

  private synchronized void keep(HashResult hash) {
    if (kept.size() == KEPT_MAX) {
      kept.removeFirst();
    }
    kept.addLast(hash);
  }

  synchronized Optional<HashResult> at(long revision) {
    return kept.stream().filter(hash -> hash.hashRevision() == revision).findAny();
  }

  /**
   * Forgets all hashes. Called for a state loaded from files, which may lack records that were
   * hashed.
   */
  synchronized void clear() {
    last = null;
    kept.clear();
  }
}
