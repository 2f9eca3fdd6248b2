package io.kvorum.server.lease;

import io.kvorum.protocol.v1.RevisionRange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Remembers the most recent revisions in which an expired lease lost its keys. A watch event does
 * not say whether a key expired or was deleted on purpose. Thread-safe.
 */
final class ExpiredRevisions {
  /** Consecutive revisions form one range. Beyond this number, the oldest range is forgotten. */
  static final int RANGES_MAX = 16_384;

  private record Range(long first, long last) {}

  private final Deque<Range> ranges = new ArrayDeque<>();

  /** Adds a revision that is higher than all earlier ones. */
  synchronized void add(long revision) {
    boolean adjacent = !ranges.isEmpty() && ranges.getLast().last() == revision - 1;
    long first = adjacent ? ranges.removeLast().first() : revision;
    ranges.addLast(new Range(first, revision));
    if (ranges.size() > RANGES_MAX) {
      ranges.removeFirst();
    }
  }

  synchronized void clear() {
    ranges.clear();
  }

  /** Returns the known expiries from {@code first} to {@code last} inclusive, oldest first. */
  synchronized List<RevisionRange> between(long first, long last) {
    return ranges.reversed().stream()
        .takeWhile(range -> first <= last && range.last() >= first)
        .filter(range -> range.first() <= last)
        .map(range ->
            RevisionRange.newBuilder()
                .setFirst(Math.max(first, range.first()))
                .setLast(Math.min(last, range.last()))
                .build())
        .toList()
        .reversed();
  }
}
