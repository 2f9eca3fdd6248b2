package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The segments of the history at one time, in revision order: sealed ones, then those still to be sealed, the active one last. Immutable; counted references. */
final class SegmentSet {
  private static final long UNKNOWN = Long.MIN_VALUE;

  private final List<Segment> segments;
  private final AtomicInteger references = new AtomicInteger(1);

  /** First main revision of each segment; not known of one that is still empty. */
  private final long[] firstMains;

  /** The quota asks for the size at each write, and sealed segments keep theirs. */
  private final long sealedBytes;

  private final Segment[] unsealed;

  /** Takes a reference to each segment of its own. */
  SegmentSet(List<Segment> segments) {
    this.segments = List.copyOf(segments);
    this.segments.forEach(Segment::retain);
    this.firstMains = this.segments.stream().mapToLong(segment -> segment.table().count() == 0 ? UNKNOWN : segment.table().firstMain()).toArray();
    this.sealedBytes = this.segments.stream().filter(Segment::sealed).mapToLong(Segment::payloadBytes).sum();
    this.unsealed = this.segments.stream().filter(segment -> !segment.sealed()).toArray(Segment[]::new);
  }

  List<Segment> segments() {
    return segments;
  }

  boolean tryRetain() {
    for (int seen = references.get(); seen > 0; seen = references.get()) {
      if (references.compareAndSet(seen, seen + 1)) {
        return true;
      }
    }
    return false;
  }

  void release() {
    if (references.decrementAndGet() == 0) {
      segments.forEach(Segment::release);
    }
  }

  /** Bytes of all encodings. */
  long payloadBytes() {
    long sum = sealedBytes;
    for (Segment segment : unsealed) {
      sum += segment.payloadBytes();
    }
    return sum;
  }

  Record find(long main, int sub) {
    int place = placeOf(main, sub);
    if (place < 0) {
      return null;
    }
    Segment segment = segments.get(place);
    int position = segment.table().positionOf(main, sub);
    return position < 0 ? null : segment.record(position);
  }

  Record findPut(long main, int sub, int length) {
    int place = placeOf(main, sub);
    return place < 0 ? null : new SegmentRecord(segments.get(place), main, sub, length);
  }

  /** The last segment that begins at or before a revision, -1 if there is none. One transaction may reach over a cut, so sub-revisions count. */
  int placeOf(long main, int sub) {
    int low = 0;
    int high = segments.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (beginsAtOrBefore(middle, main, sub)) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  private boolean beginsAtOrBefore(int place, long main, int sub) {
    OffsetTable table = segments.get(place).table();
    long first = firstMains[place];
    if (first == UNKNOWN) {
      if (table.count() == 0) {
        return false;
      }
      first = table.main(0);
    }
    return first < main || first == main && table.firstSub() <= sub;
  }

  /** @param verified whether each record is compared with its checksum before the visitor sees it */
  void forEach(long from, int fromSub, long to, boolean verified, RevisionLog.Visitor visitor) {
    try {
      for (int place = Math.max(0, placeOf(from, fromSub)); place < segments.size(); place++) {
        Segment segment = segments.get(place);
        OffsetTable table = segment.table();
        int count = table.count();
        int first = segment.lowerBound(from, fromSub);
        for (int i = first; i < count; i++) {
          if (i > first && i % SideFile.GROUP_ROWS == 0) {
            segment.verifyRows(i);
          }
          if (table.main(i) > to || !visitor.visit(verified ? verifiedRecord(segment, i) : segment.record(i))) {
            return;
          }
        }
      }
    } catch (StoreCorruptException damage) {
      throw damage.unchecked();
    }
  }

  private static Record verifiedRecord(Segment segment, int position) {
    Record record = segment.record(position);
    record.load(Record.Part.VALUE);
    return record;
  }

  void verifySideFiles() {
    try {
      for (Segment segment : segments) {
        segment.verifySideFile();
      }
    } catch (StoreCorruptException damage) {
      throw damage.unchecked();
    }
  }
}
