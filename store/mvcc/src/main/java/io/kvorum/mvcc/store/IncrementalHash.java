package io.kvorum.mvcc.store;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.ReadView.HashResult;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.mvcc.WorkListener;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Computes HashKV of successive states of a store, and reads only the rows that have changed since
 * the previous one, with their neighbours. The first hash, and the first after a received snapshot,
 * reads the side files. Thread-safe.
 */
public final class IncrementalHash {
  private final VersionedStore store;
  private final HashBlocks blocks = new HashBlocks();

  // The state that the blocks describe.
  private long generation;
  private long revision;
  private long floor = -1;

  /** The store must be one that {@link VersionedStore#open} has returned. */
  public IncrementalHash(MvccStore store) {
    this.store = (VersionedStore) store;
  }

  /** Pins the newest published state. Only the apply thread may call it. */
  public Pinned pin() {
    StoreView view = store.pin();
    if (view == null) {
      throw new StoreClosedException();
    }
    return new Pinned(view, store.generation());
  }

  private synchronized HashResult hash(StoreView view, long viewGeneration, boolean readAll) {
    Hasher hasher = new Hasher(view);
    if (!hasher.isRegular(view.revision())) {
      return hasher.hash(view.revision(), WorkListener.NONE);
    }
    if (viewGeneration != generation || view.revision() < revision || view.floor() < floor) {
      blocks.clear();
    }
    generation = viewGeneration;
    revision = view.revision();
    floor = view.floor();
    return blocks.hashNewest(view, readAll);
  }

  /** A state whose files stay readable until it is closed. */
  public final class Pinned implements AutoCloseable {
    private final StoreView view;
    private final long viewGeneration;
    private final AtomicBoolean closed = new AtomicBoolean();

    private Pinned(StoreView view, long viewGeneration) {
      this.view = view;
      this.viewGeneration = viewGeneration;
    }

    public long revision() {
      return view.revision();
    }

    public long compactRevision() {
      return view.floor();
    }

    /**
     * Returns what {@link ReadView#hash} returns for the newest revision, and fails like it.
     *
     * @param readAll whether to read and verify the unchanged rows too
     */
    public HashResult hash(boolean readAll) {
      return IncrementalHash.this.hash(view, viewGeneration, readAll);
    }

    @Override
    public void close() {
      if (closed.compareAndSet(false, true)) {
        view.release();
      }
    }
  }
}
