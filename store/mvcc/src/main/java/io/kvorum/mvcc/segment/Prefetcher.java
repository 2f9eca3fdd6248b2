package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.segment.disk.MappedTable;
import io.kvorum.mvcc.segment.disk.MemoryAdvice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Starts the disk reads for many records at once, so that the disk serves them in parallel. */
public final class Prefetcher {
  /** Records that are this close to each other are read with one request. */
  private static final int GAP_BYTES_MAX = 4 << 10;

  private Prefetcher() {}

  /**
   * Waits for the tables that locate the records, but not for the records. The caller keeps the
   * records' view open.
   */
  public static void prefetch(List<Record> records, Record.Part part) {
    loadTables(records, part);
    List<SegmentRecord> cold = new ArrayList<>();
    for (Record record : records) {
      if (record instanceof SegmentRecord stored && !stored.isInMemory(part)) {
        cold.add(stored);
      }
    }
    // Within a file, the order of the revisions is that of the offsets.
    cold.sort(Comparator.comparingLong(SegmentRecord::main).thenComparingLong(SegmentRecord::sub));
    int next = 0;
    while (next < cold.size()) {
      Segment segment = cold.get(next).segment();
      long start = cold.get(next).offset();
      long end = start;
      while (next < cold.size()
          && cold.get(next).segment() == segment
          && cold.get(next).offset() <= end + GAP_BYTES_MAX) {
        end = Math.max(end, cold.get(next).offset() + cold.get(next).length());
        next++;
      }
      MemoryAdvice.willNeed(segment.bytes(), start, end - start);
    }
  }

  private static void loadTables(List<Record> records, Record.Part part) {
    Set<MappedTable> tables = new HashSet<>();
    for (Record record : records) {
      if (record instanceof SegmentRecord stored) {
        tables.addAll(stored.segment().tables(part));
      }
    }
    long now = System.nanoTime();
    tables.removeIf(table -> table.isInMemory(now));
    tables.forEach(MappedTable::request);
    // A table that cannot be read is reported when a record needs it.
    tables.forEach(MappedTable::await);
  }
}
