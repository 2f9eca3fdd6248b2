package io.kvorum.server.watch;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import java.util.ArrayList;
import java.util.List;

/**
 * A run of complete revisions from the history, as long as the {@link WatchBounds} allow on the
 * heap.
 */
final class HistorySlice {
  private final ReadView view;
  private final HoleDetector holes;
  private final WatchBounds bounds;
  private final boolean withPrevious;
  private final List<Record> records = new ArrayList<>();
  private int revisions;
  private long bytes;
  private long main;
  private long lastUncached;
  private long lastMissing;
  private int recordsBeforeMain;
  private long bytesBeforeMain;
  private boolean stoppedAtLarge;

  private HistorySlice(
      ReadView view, HoleDetector holes, WatchBounds bounds, boolean withPrevious) {
    this.view = view;
    this.holes = holes;
    this.bounds = bounds;
    this.withPrevious = withPrevious;
  }

  /**
   * Reads from a revision on, and stops before a large revision or a hole.
   *
   * @param loadedTo 0, or a revision at which to stop because all before it counts as cached
   * @param withPrevious whether the previous key-value pairs count against the bounds
   */
  static HistorySlice read(
      MvccStore store,
      ReadView view,
      long from,
      long loadedTo,
      WatchBounds bounds,
      boolean withPrevious) {
    HistorySlice slice =
        new HistorySlice(view, new HoleDetector(store, view, from), bounds, withPrevious);
    view.changes(from, 0, record -> slice.add(record, loadedTo));
    if (slice.revisions == 0 && slice.lastMissing == 0) {
      slice.lastMissing = slice.holes.holeAtEnd();
    }
    return slice;
  }

  private boolean add(Record record, long loadedTo) {
    lastMissing = holes.holeBefore(record);
    if (lastMissing > 0) {
      records.removeIf(taken -> taken.main() >= lastMissing);
      return false;
    }
    if (record.main() != main) {
      if (revisions >= bounds.sliceRevisions()
          || (loadedTo > 0 && revisions > 0 && record.main() > loadedTo)
          || bytes >= bounds.sliceBytes()
          || records.size() >= bounds.revisionRecords()) {
        return false;
      }
      main = record.main();
      revisions++;
      recordsBeforeMain = records.size();
      bytesBeforeMain = bytes;
    }
    if (loadedTo == 0 && !record.isInMemory(Record.Part.VALUE)) {
      lastUncached = main;
    }
    Record previous =
        withPrevious && lastUncached == 0 ? EncodedEvent.previous(view, record) : null;
    bytes += (long) record.length() + (previous == null ? 0 : previous.length());
    records.add(record);
    stoppedAtLarge =
        records.size() - recordsBeforeMain > bounds.revisionRecords()
            || bytes - bytesBeforeMain > bounds.revisionBytes();
    if (stoppedAtLarge) {
      records.subList(recordsBeforeMain, records.size()).clear();
    }
    return !stoppedAtLarge;
  }

  /** Returns the records, which are valid while the view is open. */
  List<Record> records() {
    return records;
  }

  /** Whether the slice is empty because its first revision, {@link #lastRevision}, is large. */
  boolean isLarge() {
    return stoppedAtLarge && records.isEmpty();
  }

  /** Whether the slice is empty because records are missing up to {@link #lastRevision}. */
  boolean isHole() {
    return lastMissing > 0 && records.isEmpty();
  }

  /** The last revision that is not in the page cache. Unless it is 0, the slice cannot be sent. */
  long lastUncached() {
    return lastUncached;
  }

  long lastRevision() {
    if (isLarge() || isHole()) {
      return isHole() ? lastMissing : main;
    }
    return records.isEmpty() ? view.revision() : records.getLast().main();
  }
}
