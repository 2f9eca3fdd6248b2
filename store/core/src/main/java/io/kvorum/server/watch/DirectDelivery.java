package io.kvorum.server.watch;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Record;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** Decides whether the thread that has applied a batch may deliver it, as writers wait for it. */
final class DirectDelivery {
  private static final int CHANGES_MAX = 4;
  private static final int EVENTS_MAX = 4;
  private static final long BYTES_MAX = 32 << 10;

  private DirectDelivery() {}

  /** Whether the batch gives few and small events, which nobody in this process converts. */
  static boolean isCheap(List<Change> changes, WatcherIndex index, MvccStore store) {
    if (changes.size() > CHANGES_MAX) {
      return false;
    }
    int events = 0;
    long bytes = 0;
    try (LazyView view = new LazyView(store)) {
      for (Change change : changes) {
        List<WatcherBag> bags = new ArrayList<>();
        index.match(change.key(), bags::add);
        for (WatcherBag bag : bags) {
          for (int i = 0; i < bag.size(); i++) {
            Watcher watcher = bag.get(i);
            Record previous =
                watcher.options.previous() ? EncodedEvent.previous(view, change) : null;
            bytes += change.encoded().length + (previous == null ? 0L : previous.length());
            if (++events > EVENTS_MAX || bytes > BYTES_MAX || watcher.stream.isInProcess()) {
              return false;
            }
          }
        }
      }
    } catch (UncheckedIOException unreadable) {
      // The watch thread pauses only the watchers that need this previous pair.
      return false;
    }
    return true;
  }
}
