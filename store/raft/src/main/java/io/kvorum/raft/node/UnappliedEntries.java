package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The size of the entries that were appended to the WAL since the start and are not applied yet.
 * Pure. Its memory is bounded by their number.
 */
final class UnappliedEntries {
  /** An append is counted in parts of about this size, and each part until all of it is applied. */
  private static final long PART_BYTES = 256 << 10;

  private record Part(long lastIndex, long bytes) {}

  private final Deque<Part> parts = new ArrayDeque<>();
  private long bytes;

  /** Counts entries, which replace all others from their first index on. */
  void appended(List<Entry> entries) {
    while (!parts.isEmpty() && parts.getLast().lastIndex() >= entries.getFirst().index()) {
      bytes -= parts.removeLast().bytes();
    }
    long partBytes = 0;
    long last = entries.getLast().index();
    for (Entry entry : entries) {
      partBytes += entry.sizeBytes();
      if (partBytes >= PART_BYTES || entry.index() == last) {
        parts.add(new Part(entry.index(), partBytes));
        bytes += partBytes;
        partBytes = 0;
      }
    }
  }

  void applied(long index) {
    while (!parts.isEmpty() && parts.getFirst().lastIndex() <= index) {
      bytes -= parts.removeFirst().bytes();
    }
  }

  long bytes() {
    return bytes;
  }
}
