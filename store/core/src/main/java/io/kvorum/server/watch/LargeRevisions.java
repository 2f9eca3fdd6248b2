package io.kvorum.server.watch;

import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.server.base.MemoryShares;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Delivers revisions that are too large for the heap, such as the deletion of a million keys. Each
 * event goes from the store to the transport on its own.
 *
 * <ol>
 *   <li>One pass over the revision finds the first and the last event of each watcher.
 *   <li>A watcher that accepts fragments gets one whenever its stream is ready.
 *   <li>Any other watcher gets one response, because a client resumes behind the last revision that
 *       it saw and would lose the rest. The response is measured first, and waits for buffers.
 *   <li>If that response can never be sent, the watcher is cancelled as compacted, with a reason.
 *       Clients then list the keys again. After a plain cancellation they would ask for the same
 *       revision for ever.
 * </ol>
 */
final class LargeRevisions {
  /** An upper bound for the size of a response without its events. */
  private static final int HEAD_BYTES = 128;

  private final WatchCore core;
  private final WatchBounds bounds;

  /** The range of sub-revisions that one watcher has not been sent yet, within one revision. */
  static final class Part {
    private int first;
    private int last;

    /** The next response, kept while it waits for buffers. */
    private Measured next;

    private Part(int first) {
      this.first = first;
    }
  }

  /**
   * The size of a response.
   *
   * @param last the sub-revision at which it ends
   * @param floor the compacted revision, which decides whether previous pairs can be read
   */
  private record Measured(int last, long events, long bytes, long floor) {}

  LargeRevisions(WatchCore core, WatchBounds bounds) {
    this.core = core;
    this.bounds = bounds;
  }

  /** Gives each watcher its part of the revision, or moves it past the revision if it has none. */
  void divide(ReadView view, long main, List<Watcher> watchers) {
    WatcherIndex index = new WatcherIndex();
    watchers.forEach(index::add);
    HoleDetector holes = new HoleDetector(core.store(), view, main);
    AtomicBoolean incomplete = new AtomicBoolean();
    try {
      view.changes(
          main,
          0,
          record -> {
            if (record.main() != main) {
              return false;
            }
            index.match(record.key(), bag -> extend(bag, record));
            incomplete.set(holes.holeBefore(record) > 0);
            return !incomplete.get();
          });
    } catch (UncheckedIOException e) {
      // A part that ends at a damaged record would be sent as if it were the whole revision.
      watchers.forEach(watcher -> watcher.part = null);
      throw e;
    } finally {
      watchers.forEach(index::remove);
    }
    if (incomplete.get()) {
      core.cancelAtHole(watchers, main, main);
      return;
    }
    for (Watcher watcher : watchers) {
      if (watcher.part == null) {
        core.advance(watcher, main);
      } else {
        watcher.next = main;
      }
    }
  }

  private static void extend(WatcherBag bag, Record record) {
    for (int i = 0; i < bag.size(); i++) {
      Watcher watcher = bag.get(i);
      if (watcher.accepts(record.tombstone())) {
        if (watcher.part == null) {
          watcher.part = new Part((int) record.sub());
        }
        watcher.part.last = (int) record.sub();
      }
    }
  }

  /**
   * Sends the next response of a watcher that has a part and whose stream is ready for it.
   *
   * @return the bytes of the events that were sent
   */
  long sendNext(ReadView view, Watcher watcher) {
    Part part = watcher.part;
    if (part.next == null || part.next.floor() != view.compactRevision()) {
      part.next = measure(view, watcher);
    }
    Measured size = part.next;
    if (!watcher.stream.canSend(HEAD_BYTES + size.bytes(), size.events())) {
      core.cancelTooLarge(watcher, tooLarge(watcher, size));
      return 0;
    }
    if (!watcher.stream.reserve(HEAD_BYTES + size.bytes())) {
      return 0;
    }
    boolean more = size.last() < part.last;
    WatchMessage message =
        WatchMessage.streamed(
            core.header(view.revision()),
            watcher.id,
            more,
            out -> write(view, watcher, size.last(), out),
            size.bytes());
    long began = core.now();
    watcher.stream.sendReserved(watcher, message, more);
    core.sent(watcher, size.events(), size.bytes(), began);
    part.first = size.last() + 1;
    part.next = null;
    if (!more) {
      watcher.part = null;
      core.advance(watcher, watcher.next);
    }
    return size.bytes();
  }

  private static String tooLarge(Watcher watcher, Measured size) {
    return "the "
        + size.events()
        + " events of revision "
        + watcher.next
        + " take "
        + MemoryShares.mebibytes(size.bytes())
        + ", which is too much for one response with this server's memory; watch with the"
        + " fragment option, or list the keys again and watch from a later revision";
  }

  private Measured measure(ReadView view, Watcher watcher) {
    long limit = watcher.options.fragment() ? bounds.fragmentBytes() - HEAD_BYTES : Long.MAX_VALUE;
    var sum =
        new RevisionLog.Visitor() {
          int last = watcher.part.last;
          long events;
          long bytes;

          @Override
          public boolean visit(Record record) {
            // Damage must be found before the response begins.
            record.load(Record.Part.VALUE);
            Record previous =
                watcher.options.previous() ? EncodedEvent.previous(view, record) : null;
            int length = EncodedEvent.length(record, previous);
            if (events > 0 && bytes + length >= limit) {
              last = (int) record.sub() - 1;
              return false;
            }
            events++;
            bytes += length;
            boolean evicted = previous != null && !previous.isInMemory(Record.Part.VALUE);
            if (evicted && watcher.stream.canSend(bytes, events)) {
              view.prefetch(List.of(previous), Record.Part.VALUE);
            }
            return true;
          }
        };
    forEachEvent(view, watcher, watcher.part.last, sum);
    return new Measured(sum.last, sum.events, sum.bytes, view.compactRevision());
  }

  private static void write(ReadView view, Watcher watcher, int last, OutputStream out) {
    forEachEvent(
        view,
        watcher,
        last,
        record -> {
          EncodedEvent event = EncodedEvent.of(record, record.key());
          try {
            out.write(watcher.options.previous() ? event.withPrevious(view) : event.plain());
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return true;
        });
  }

  private static void forEachEvent(
      ReadView view, Watcher watcher, int last, RevisionLog.Visitor visitor) {
    view.changes(
        watcher.next,
        watcher.part.first,
        record -> {
          if (record.main() != watcher.next || record.sub() > last) {
            return false;
          }
          boolean wanted = watcher.accepts(record.tombstone()) && watcher.covers(record.key());
          return !wanted || visitor.visit(record);
        });
  }
}
