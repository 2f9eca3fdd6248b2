package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.MvccStore.ScrubPosition;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.util.Optional;

/** One step of a scrub. A damaged segment is left to its repair, and the step goes on after it. */
final class SegmentScrub {
  private final FileCopies copies;
  private long bytesLeft;

  SegmentScrub(FileCopies copies, long bytes) {
    this.copies = copies;
    this.bytesLeft = bytes;
  }

  /** Returns where the next step begins, or nothing after the last record. */
  Optional<ScrubPosition> run(SegmentSet set, ScrubPosition from) throws IOException {
    int first = Math.max(0, set.placeOf(from.main(), from.sub()));
    for (Segment segment : set.segments().subList(first, set.segments().size())) {
      try {
        Optional<ScrubPosition> next = verify(segment, from);
        if (next.isPresent()) {
          return next;
        }
      } catch (StoreCorruptException reported) {
        // The repair examines all of the segment's records.
      }
    }
    return Optional.empty();
  }

  private Optional<ScrubPosition> verify(Segment segment, ScrubPosition from) throws IOException {
    OffsetTable table = segment.table();
    int first = segment.lowerBound(from.main(), from.sub());
    for (int position = first; position < table.count(); position++) {
      if (position % SideFile.GROUP_ROWS == 0) {
        segment.verifyRows(position);
      }
      if (bytesLeft <= 0) {
        return Optional.of(new ScrubPosition(table.main(position), table.sub(position)));
      }
      if (position == 0 && table instanceof SideFile side) {
        segment.verifyFiles();
        copies.checkSideFileCopy(segment.info(), side.bytes());
      }
      segment.verify(position);
      bytesLeft -= table.length(position);
    }
    return Optional.empty();
  }
}
