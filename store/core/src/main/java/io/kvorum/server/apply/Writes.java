package io.kvorum.server.apply;

import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The key-value history as apply writes it: the newest revision and floor, published or not, and the changes of the batch under way. Nothing here may depend on
 * where a batch ends, because batches differ between members.
 */
final class Writes {
  /** Bytes of changes that one batch keeps for its listeners. Above it they read the batch from the history. */
  static final long KEPT_BYTES_MAX = 8L << 20;

  /** What one change costs on the heap beyond its key and encoding. */
  private static final int CHANGE_OVERHEAD_BYTES = 128;

  private final MvccStore store;
  private final LeaseState leases;
  private long revision;
  private long floor;
  private List<Change> changes = new ArrayList<>();
  private long changeBytes;
  private boolean floorMoved;
  private boolean held;
  private boolean released;
  private final Consumer<Change> onChange = this::changed;

  Writes(MvccStore store, LeaseState leases) {
    this.store = store;
    this.leases = leases;
    reset();
  }

  /** The store was opened or replaced. */
  void reset() {
    revision = store.revision();
    floor = store.compactRevision();
    changes = new ArrayList<>();
    changeBytes = 0;
    floorMoved = false;
  }

  /** Newest revision, published or not. */
  long revision() {
    return revision;
  }

  /** Newest floor, published or not; -1 before any compaction. */
  long floor() {
    return floor;
  }

  WriteTxn begin() {
    return store.begin(onChange);
  }

  /** A change attaches and detaches leases, and joins the batch. */
  private void changed(Change change) {
    if (change.lease() != 0 || change.previousLease() != 0) {
      leases.changed(change);
    }
    changeBytes += CHANGE_OVERHEAD_BYTES + change.key().length + change.encoded().length;
    if (changeBytes <= KEPT_BYTES_MAX) {
      changes.add(change);
    } else if (!changes.isEmpty()) {
      changes = new ArrayList<>();
    }
  }

  void end(WriteTxn txn) {
    revision = txn.revision();
    txn.end();
  }

  /** Null, or why not. Revision 0 and below are refused as compacted: there is nothing before revision 1. */
  EtcdError compact(long at) {
    if (at > revision) {
      return EtcdError.FUTURE_REVISION;
    }
    if (at <= floor || at <= 0) {
      return EtcdError.COMPACTED;
    }
    store.compact(at);
    floor = at;
    floorMoved = true;
    return null;
  }

  /** Moves to a revision, compacts, and shows readers both at once, with all that is staged. Listeners read what they have missed from the history. */
  void jumpTo(long newRevision, long newFloor) {
    WriteTxn txn = begin();
    txn.advance(newRevision);
    end(txn);
    compact(newFloor);
    changeBytes = KEPT_BYTES_MAX + 1;
    store.publish();
  }

  void discardStaged() {
    WriteTxn txn = begin();
    txn.discardStaged(leases::changed);
    end(txn);
    store.publish();
  }

  /** While the history is held, listeners hear of no change. When it is released, they read what they have missed from the history. */
  void hold(boolean hold) {
    released |= held && !hold;
    held = hold;
  }

  /** Makes the batch visible and tells the listeners. */
  void publish(List<ChangeListener> listeners) {
    if (held) {
      listeners.forEach(listener -> listener.held(true));
      store.publish();
      changes = new ArrayList<>();
      return;
    }
    if (released) {
      released = false;
      store.publish();
      listeners.forEach(listener -> listener.held(false));
      changeBytes = KEPT_BYTES_MAX + 1;
    }
    if (floorMoved || changeBytes > 0) {
      store.publish();
    }
    List<Change> published = List.of();
    if (!changes.isEmpty()) {
      published = changes;
      changes = new ArrayList<>();
    }
    boolean kept = changeBytes <= KEPT_BYTES_MAX;
    changeBytes = 0;
    for (ChangeListener listener : listeners) {
      if (kept) {
        listener.published(revision, published);
      } else {
        listener.publishedToHistory(revision);
      }
    }
    if (floorMoved) {
      floorMoved = false;
      for (ChangeListener listener : listeners) {
        listener.compacted(floor);
      }
    }
  }
}
