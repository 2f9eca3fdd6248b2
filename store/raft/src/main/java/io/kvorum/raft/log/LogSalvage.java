package io.kvorum.raft.log;

import io.kvorum.raft.HardState;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.nio.ByteBuffer;

/**
 * Rebuilds a damaged log. The {@link StateCopy} says which entries the log has, and the files only
 * supply their content. A record counts if its index and term are those of the copy, so it does not
 * matter which truncations are lost.
 *
 * <p>After a power failure the copy's mark may lag. Entries that were acknowledged after it are all
 * in the copy's file and of its last term, so they are taken from there. If the end of that file is
 * lost too, their number is unknown ({@link #hasLostEnd}).
 */
final class LogSalvage implements DamagedLogScan.Visitor {
  private final StateCopy.Content copy;
  private final MemoryTail tail;
  private final SyncObserver observer;
  private final DiskIndex index = new DiskIndex();
  private long placedIndex;
  private long lastFoundIndex;
  private long oldestBase = Long.MAX_VALUE;
  private long lastSequenceWithEntries;
  private boolean gapAfterLastEntry;
  private boolean reachedEnd;
  private HardState state;

  LogSalvage(StateCopy.Content copy, LogOptions options) {
    this.copy = copy;
    this.state = new HardState(copy.state().term(), copy.state().vote(), 0);
    this.observer = options.observer();
    this.tail = MemoryTail.of(options.cacheBytes(), copy.state().terms(), copy.mark().lastIndex());
  }

  @Override
  public void header(Segment segment) {
    oldestBase = Math.min(oldestBase, segment.header().baseIndex());
    noteState(segment.header().hardState());
  }

  private void noteState(HardState found) {
    if (found.term() > state.term() || (found.term() == state.term() && state.vote() == 0)) {
      state = found;
    }
  }

  /** Returns the newest term and vote. The WAL is written first, so it can be ahead of the copy. */
  HardState state() {
    return state;
  }

  @Override
  public void record(Segment segment, long offset, RecordFormat.Type type, ByteBuffer in) {
    if (type == RecordFormat.Type.STATE) {
      noteState(RecordFormat.getState(in));
    }
    if (type != RecordFormat.Type.ENTRIES) {
      return;
    }
    observer.recovered(in.remaining());
    lastSequenceWithEntries = segment.sequence();
    boolean beyondMark = isCurrentFile(segment) && offset >= copy.mark().offset();
    gapAfterLastEntry &= !beyondMark;
    long first = in.getLong();
    long last = first + in.getInt() - 1;
    boolean counts = false;
    for (long at = first; at <= last; at++) {
      long term = RecordFormat.entryTerm(in);
      if (beyondMark && at > tail.lastIndex() && term == tail.lastTerm()) {
        tail.extendWritten(at, term);
      }
      if (at > tail.baseIndex() && at <= tail.lastIndex() && tail.term(at) == term) {
        counts = true;
        lastFoundIndex = Math.max(lastFoundIndex, at);
      }
      RecordFormat.skipEntry(in);
    }
    if (!counts) {
      // A read must not run through this record into the next one.
      index.truncated(placedIndex);
      return;
    }
    if (first <= placedIndex) {
      index.truncated(first - 1);
    }
    index.wrote(segment, offset, first);
    placedIndex = last;
  }

  @Override
  public void gap(Segment segment, long offset) {
    gapAfterLastEntry |= isCurrentFile(segment) && offset > copy.mark().offset();
  }

  @Override
  public void end(Segment segment, long offset, long fileBytes) {
    reachedEnd |=
        isCurrentFile(segment)
            && offset >= copy.mark().offset()
            && fileBytes >= copy.state().fileBytes();
  }

  private boolean isCurrentFile(Segment segment) {
    return segment.sequence() == copy.state().sequence()
        && segment.header().tag() == copy.state().tag();
  }

  /** Whether acknowledged entries may be lost beyond the last known one. */
  boolean hasLostEnd() {
    return (!copy.current() || copy.state().lostTerm() != 0) && (gapAfterLastEntry || !reachedEnd);
  }

  /** Whether neither the files nor the checkpoint have the last entry of the copy. */
  boolean lacksLastEntry(long checkpointIndex) {
    return tail.lastIndex() > Math.max(lastFoundIndex, checkpointIndex);
  }

  /** Whether an earlier salvage has begun this file, and no entry was written to it since. */
  boolean isUnused(Segment segment) {
    return isCurrentFile(segment)
        && segment.sequence() > lastSequenceWithEntries
        && segment.header().followsDamage();
  }

  /** Returns the log. It reaches back to the checkpoint even if the oldest files are missing. */
  MemoryTail tail(long checkpointIndex) {
    tail.cut(Math.min(oldestBase, checkpointIndex));
    return tail;
  }

  DiskIndex index() {
    return index;
  }
}
