package io.kvorum.server.watch;

import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.server.kernel.DamageStatus;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Gives watchers that are behind what they missed, a slice of history at a time, so that live delivery is held up for milliseconds at most. Those whose
 * next revision lies in the slice share it: each record is read and encoded once. A watcher whose stream does not keep up waits; its memory is its revision.
 * A revision that does not fit a slice is left to {@link LargeRevisions}.
 *
 * <p>If a shared slice meets a damaged record, each stream reads its next slice alone, and then each watcher of a stream that meets it again. Only those watchers
 * {@linkplain RepairWaits wait for the repair}.
 */
final class HistoryReader {
  private final WatchCore core;
  private final WatchBounds bounds;
  private final LargeRevisions large;
  private final HistoryLoader loader;

  HistoryReader(WatchCore core, WatchBounds bounds, HistoryLoader loader) {
    this.loader = loader;
    this.core = core;
    this.bounds = bounds;
    this.large = new LargeRevisions(core, bounds);
  }

  /**
   * Returns false when none of the watchers can take anything now.
   *
   * @param all some or all of those that are behind
   */
  boolean readSlice(Collection<Watcher> all) {
    Collection<Watcher> watchers = all.stream().noneMatch(watcher -> watcher.paused) ? all : all.stream().filter(watcher -> !watcher.paused).toList();
    try {
      return readTogether(watchers);
    } catch (UncheckedIOException e) {
      StoreCorruptException.rethrowUnlessIn(e);
      readByStream(watchers);
      return true;
    }
  }

  private void readByStream(Collection<Watcher> watchers) {
    Map<WatchStream, List<Watcher>> streams = new LinkedHashMap<>();
    for (Watcher watcher : watchers) {
      watcher.clearPending();
      streams.computeIfAbsent(watcher.stream, _ -> new ArrayList<>()).add(watcher);
    }
    streams.forEach(
        (stream, own) -> {
          own.removeIf(watcher -> !core.behind().contains(watcher));
          try {
            readTogether(own);
          } catch (UncheckedIOException e) {
            StoreCorruptException.rethrowUnlessIn(e);
            own.forEach(Watcher::clearPending);
            own.forEach(this::readAlone);
          }
        });
  }

  private void readAlone(Watcher watcher) {
    try {
      if (core.behind().contains(watcher)) {
        readTogether(List.of(watcher));
      }
    } catch (UncheckedIOException e) {
      StoreCorruptException.rethrowUnlessIn(e);
      watcher.clearPending();
      if (!core.store().repairsDamage() || !core.repairWaits().pause(watcher, core.now())) {
        core.close(watcher.stream, DamageStatus.UNAVAILABLE);
      }
    }
  }

  private boolean readTogether(Collection<Watcher> watchers) {
    long from = Long.MAX_VALUE;
    boolean withPrevious = false;
    List<Watcher> inLargeRevision = new ArrayList<>();
    for (Watcher watcher : watchers) {
      if (watcher.part != null) {
        if (watcher.stream.readyFor(watcher)) {
          inLargeRevision.add(watcher);
        }
      } else if ((watcher.next < from || (!withPrevious && watcher.options.previous())) && watcher.stream.keepsUp()) {
        from = Math.min(from, watcher.next);
        withPrevious |= watcher.options.previous();
      }
    }
    if (from == Long.MAX_VALUE && inLargeRevision.isEmpty()) {
      return false;
    }
    try (LazyView lazy = new LazyView(core.store())) {
      ReadView view = lazy.get();
      if (core.isHeld()) {
        return false;
      }
      // The view may be ahead of the hub's queue, and so contain writes that followed a revocation.
      if (core.access().enforce()) {
        return true;
      }
      long floor = view.compactRevision();
      if (from < floor || inLargeRevision.stream().anyMatch(watcher -> watcher.next < floor)) {
        core.compacted(floor);
        return true;
      }
      sendLarge(view, inLargeRevision);
      if (from > view.revision()) {
        return !inLargeRevision.isEmpty();
      }
      readFrom(watchers, from, withPrevious, lazy);
    }
    return true;
  }

  /** What the loader has read is not checked again, so watchers advance even if the kernel evicts it at once. */
  private void readFrom(Collection<Watcher> watchers, long from, boolean withPrevious, LazyView lazy) {
    ReadView view = lazy.get();
    long loadedTo = watchers.stream().filter(watcher -> watcher.next == from && watcher.loadedTo >= from).mapToLong(watcher -> watcher.loadedTo).max().orElse(0);
    long recent = view.revision() - bounds.sliceRevisions();
    if (loadedTo == 0 && from < recent) {
      // Even the rows that locate older records may be uncached.
      loader.load(from, waitingFor(watchers, from, Math.min(from + bounds.sliceRevisions(), recent)));
      return;
    }
    HistorySlice slice = HistorySlice.read(core.store(), view, from, loadedTo, bounds, withPrevious);
    long to = slice.lastRevision();
    if (slice.isHole()) {
      core.cancelAtHole(waitingFor(watchers, from, to), from, to);
    } else if (slice.lastUncached() > 0) {
      loader.load(from, waitingFor(watchers, from, slice.lastUncached()));
    } else if (slice.isLarge()) {
      List<Watcher> waiting = waitingFor(watchers, from, to);
      large.divide(view, to, waiting);
      loader.load(to, waiting.stream().filter(watcher -> watcher.part != null && watcher.options.previous() && watcher.loadedTo < to).toList());
    } else {
      serve(watchers, slice.records(), from, to, withPrevious, lazy);
    }
  }

  /** Sends about as many bytes as a large revision has at least, so that live delivery gets its turn. */
  private void sendLarge(ReadView view, List<Watcher> watchers) {
    long bytes = 0;
    for (Watcher watcher : watchers) {
      if (bytes < bounds.revisionBytes() && watcher.stream.readyFor(watcher)) {
        bytes += large.sendNext(view, watcher);
      }
    }
  }

  private static List<Watcher> waitingFor(Collection<Watcher> watchers, long from, long to) {
    return watchers.stream().filter(watcher -> watcher.state == Watcher.State.BEHIND && watcher.part == null && watcher.next >= from && watcher.next <= to).toList();
  }

  /** A stream may have become ready since the slice was chosen; its watchers take part only if they miss nothing before it, and if their previous pairs were counted. */
  private void serve(Collection<Watcher> watchers, List<Record> slice, long from, long to, boolean withPrevious, LazyView lazy) {
    List<Watcher> cohort = new ArrayList<>();
    for (Watcher watcher : watchers) {
      boolean counted = withPrevious || !watcher.options.previous();
      if (watcher.state == Watcher.State.BEHIND && watcher.part == null && counted && watcher.next >= from && watcher.next <= to && watcher.stream.keepsUp()) {
        cohort.add(watcher);
        if (cohort.size() == bounds.cohort()) {
          break;
        }
      }
    }
    for (Record record : slice) {
      collect(record, cohort);
    }
    byte[] head = core.header(lazy.get().revision());
    List<Watcher> cold = new ArrayList<>();
    for (Watcher watcher : cohort) {
      // The slice has already bounded the size of the previous pairs.
      if (watcher.options.previous() && EncodedEvent.copyPrevious(watcher.pending, lazy::get, Long.MAX_VALUE, to <= watcher.loadedTo).isEmpty()) {
        watcher.clearPending();
        cold.add(watcher);
      } else if (watcher.pending.isEmpty() || core.send(watcher, head, lazy)) {
        core.advance(watcher, to);
      } else if (watcher.stream.keepsUp()) {
        // Its fragments found no room in any backlog, so they have to be sent one by one.
        large.divide(lazy.get(), watcher.next, List.of(watcher));
      }
    }
    loader.load(from, cold);
  }

  private static void collect(Record record, List<Watcher> cohort) {
    byte[] key = record.key();
    EncodedEvent event = null;
    for (Watcher watcher : cohort) {
      if (record.main() >= watcher.next && watcher.accepts(record.tombstone()) && watcher.covers(key)) {
        if (event == null) {
          event = EncodedEvent.of(record, key);
        }
        watcher.pending.add(event);
      }
    }
  }
}
