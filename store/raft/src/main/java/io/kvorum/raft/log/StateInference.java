package io.kvorum.raft.log;

import io.kvorum.raft.HardState;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Infers the content of a {@link StateCopy} from the intact records of a damaged log that has none,
 * as at the first start after an upgrade. It relies on two facts:
 *
 * <ul>
 *   <li>A hard state after the last gap supersedes any that was lost.
 *   <li>All entries between two of the same term are of that term.
 * </ul>
 */
final class StateInference implements DamagedLogScan.Visitor {
  private final MemoryTail tail = new MemoryTail(0, 0, 0);
  private final boolean forced;
  private HardState state = HardState.EMPTY;
  private boolean stateKnown;
  private boolean logKnown;
  private long lastHeaderSequence;
  private Segment last;
  private long lastOffset;
  private long lastFileBytes;

  /** A forced start leaves the cluster, so it need not know a vote in a lost later file. */
  StateInference(boolean forced) {
    this.forced = forced;
  }

  @Override
  public void header(Segment segment) {
    SegmentHeader header = segment.header();
    continueAt(header.baseIndex(), header.baseTerm());
    state = header.hardState();
    stateKnown = true;
    lastHeaderSequence = segment.sequence();
  }

  @Override
  public void record(Segment segment, long offset, RecordFormat.Type type, ByteBuffer in) {
    switch (type) {
      case ENTRIES -> entries(in);
      case TRUNCATE -> continueAt(in.getLong(), in.getLong());
      case STATE -> {
        state = RecordFormat.getState(in);
        stateKnown = true;
      }
      case END -> gap(segment, offset);
    }
  }

  private void entries(ByteBuffer in) {
    long first = in.getLong();
    int count = in.getInt();
    for (long at = first; at < first + count; at++) {
      if (logKnown && at == tail.lastIndex() + 1) {
        tail.extendWritten(at, RecordFormat.entryTerm(in));
      } else {
        continueAt(at, RecordFormat.entryTerm(in));
      }
      RecordFormat.skipEntry(in);
    }
  }

  /** The log is known to end in this entry. What is known of earlier ones stays if it fits. */
  private void continueAt(long index, long term) {
    if (index > tail.lastIndex() && term == tail.lastTerm()) {
      tail.extendWritten(index, term);
    } else if (index >= tail.baseIndex() && index <= tail.lastIndex() && tail.term(index) == term) {
      tail.truncate(index, term);
    } else {
      tail.reset(index, term);
    }
    logKnown = true;
  }

  @Override
  public void gap(Segment segment, long offset) {
    stateKnown &= forced;
    logKnown = false;
  }

  @Override
  public void end(Segment segment, long offset, long fileBytes) {
    last = segment;
    lastOffset = offset;
    lastFileBytes = fileBytes;
  }

  /** Returns nothing if the vote is unknown, or the term of an entry after the checkpoint. */
  Optional<StateCopy.Content> result(long checkpointIndex) {
    if (!stateKnown
        || lastHeaderSequence != last.sequence()
        || (!forced && lastFileBytes < lastOffset + RecordFormat.HEADER_BYTES)
        || tail.baseIndex() > checkpointIndex) {
      return Optional.empty();
    }
    // If the last entries are lost, only the hard state bounds their term. LogOpener explains why
    // the member then moves on to the next term.
    return Optional.of(
        new StateCopy.Content(
            new StateCopy.State(
                logKnown ? state.term() : state.term() + 1,
                logKnown ? state.vote() : 0,
                logKnown ? 0 : state.term(),
                last.sequence(),
                last.header().tag(),
                (int) lastFileBytes,
                tail.termStarts()),
            new StateCopy.Mark(lastOffset, tail.lastIndex(), logKnown ? state.commit() : 0),
            true));
  }
}
