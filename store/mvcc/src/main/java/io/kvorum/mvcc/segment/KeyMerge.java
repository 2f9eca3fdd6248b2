package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.RevisionLog;
import java.util.Arrays;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Function;

/** Merges the sorted keys of adjacent segments: in key order over all of them, in revision order within a key. */
final class KeyMerge {
  private final PriorityQueue<Source> heads;

  /** @param segments in revision order */
  KeyMerge(List<Segment> segments) {
    this(segments, Segment::table, Segment::keys);
  }

  <S> KeyMerge(List<S> segments, Function<S, OffsetTable> table, Function<S, KeyCursor> keys) {
    heads = new PriorityQueue<>(Math.max(1, segments.size()));
    for (int place = 0; place < segments.size(); place++) {
      Source source = new Source(place, table.apply(segments.get(place)), keys.apply(segments.get(place)));
      if (source.advance()) {
        heads.add(source);
      }
    }
  }

  void forEach(RevisionLog.KeyVisitor visitor) {
    Source head = heads.poll();
    while (head != null) {
      head.show(visitor);
      head = after(head);
    }
  }

  /** Neighbouring keys are often written together: a segment that has the next key too stays out of the queue. */
  private Source after(Source shown) {
    if (shown.advance()) {
      if (heads.isEmpty() || shown.compareTo(heads.peek()) < 0) {
        return shown;
      }
      heads.add(shown);
    }
    return heads.poll();
  }

  private static final class Source implements Comparable<Source> {
    private final int place;
    private final OffsetTable table;
    private final KeyCursor cursor;
    private byte[] key;

    Source(int place, OffsetTable table, KeyCursor cursor) {
      this.place = place;
      this.table = table;
      this.cursor = cursor;
    }

    @Override
    public int compareTo(Source other) {
      int order = Arrays.compareUnsigned(key, other.key);
      return order != 0 ? order : Integer.compare(place, other.place);
    }

    boolean advance() {
      if (!cursor.next()) {
        return false;
      }
      key = cursor.key();
      return true;
    }

    void show(RevisionLog.KeyVisitor visitor) {
      for (int i = 0; i < cursor.positions(); i++) {
        int at = cursor.position(i);
        visitor.visit(key, table.main(at), table.sub(at), table.tombstone(at), table.lease(at), table.length(at));
      }
    }
  }
}
