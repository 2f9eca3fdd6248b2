package io.kvorum.mvcc.segment;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Cuts sealed segments off at a revision. At most one segment has to be copied. */
final class SegmentTruncation {
  private SegmentTruncation() {}

  /** Returns the segments that hold the records up to a main revision, with a reference each. */
  static List<Segment> upTo(long main, SegmentChain chain, SegmentFiles files) throws IOException {
    List<Segment> kept = new ArrayList<>();
    SegmentSet set = chain.pin();
    try {
      for (Segment segment : set.segments()) {
        int count = segment.table().lowerBound(main + 1, 0);
        if (count > 0) {
          kept.add(
              count == segment.table().count() ? segment.retain() : copy(segment, 0, count, files));
        }
      }
      return kept;
    } catch (IOException | RuntimeException failed) {
      kept.forEach(Segment::release);
      throw failed;
    } finally {
      set.release();
    }
  }

  /** Returns a new segment with the records above a main revision, of which there are some. */
  static Segment above(long main, Segment segment, SegmentFiles files) throws IOException {
    return copy(segment, segment.table().lowerBound(main + 1, 0), segment.table().count(), files);
  }

  private static Segment copy(Segment segment, int from, int to, SegmentFiles files)
      throws IOException {
    OffsetTable table = segment.table();
    long chunks =
        IntStream.range(from, to).mapToLong(i -> ChunkBudget.chunksOf(table.length(i))).sum();
    ActiveSegment target = files.create(SegmentSize.exact(chunks, to - from));
    try {
      RecordCheck check = new RecordCheck();
      for (int i = from; i < to; i++) {
        byte[] encoded = check.read(segment, i, files.directory());
        target.append(
            table.main(i),
            table.sub(i),
            encoded,
            table.length(i),
            table.tombstone(i),
            table.lease(i));
      }
      return files.seal(target, () -> {});
    } finally {
      files.discard(target);
    }
  }
}
