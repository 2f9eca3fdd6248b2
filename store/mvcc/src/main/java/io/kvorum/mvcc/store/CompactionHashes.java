package io.kvorum.mvcc.store;

import io.kvorum.mvcc.ReadView.HashResult;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The hashes of the last compactions, each over the history that it found. As in etcd, they are in
 * memory alone, and a compaction that another one overtakes leaves none.
 */
final class CompactionHashes {
  static final int KEPT_MAX = 10;

  private record Step(long from, long to) {}

  private final Deque<HashResult> kept = new ArrayDeque<>();
  private volatile Step last;

  void floorMoved(long from, long to) {
    last = new Step(from, to);
  }

  /**
   * Reads all of a view, before what its floor has made dead is removed.
   *
   * @param stopped once it is true, the reading ends and nothing is kept
   */
  void take(StoreView view, BooleanSupplier stopped) {
    Step step = last;
    if (step == null || step.to() != view.floor() || step.to() <= 0 || at(step.to()).isPresent()) {
      return;
    }
    HashResult hash = new Hasher(view).beforeCompaction(step.from(), stopped);
    if (!stopped.getAsBoolean()) {
      keep(hash);
    }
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

  /** For a state that comes from files: those may lack what a compaction found. */
  synchronized void clear() {
    last = null;
    kept.clear();
  }
}
