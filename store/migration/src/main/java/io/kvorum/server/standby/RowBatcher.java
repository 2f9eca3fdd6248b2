package io.kvorum.server.standby;

import io.kvorum.protocol.internal.SourceChanges;
import io.kvorum.protocol.internal.SourceRow;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Packs rows into log entries of bounded size. An entry holds complete revisions, or a part of one
 * large revision.
 */
final class RowBatcher {
  /** What a row takes in an entry beside its own encoding, including the grant of a new lease. */
  private static final int ROW_OVERHEAD_BYTES = 32;

  private final Consumer<SourceChanges.Builder> entries;
  private final int entryBytes;
  private final List<SourceRow> rows = new ArrayList<>();
  private long bytes;

  /** The number of rows that belong to complete revisions. */
  private int complete;

  private long revision;

  RowBatcher(Consumer<SourceChanges.Builder> entries, int entryBytes) {
    this.entries = entries;
    this.entryBytes = entryBytes;
  }

  void add(SourceRow row) {
    if (row.getPair().getModRevision() != revision) {
      revision = row.getPair().getModRevision();
      complete = rows.size();
    }
    while (bytes >= entryBytes) {
      emit(complete > 0 ? complete : rows.size(), complete == 0);
    }
    rows.add(row);
    bytes += row.getSerializedSize() + ROW_OVERHEAD_BYTES;
  }

  /** Emits what is left. The last revision must be complete. */
  void flush() {
    if (!rows.isEmpty()) {
      emit(rows.size(), false);
    }
  }

  private void emit(int count, boolean more) {
    List<SourceRow> part = rows.subList(0, count);
    SourceChanges.Builder entry = SourceChanges.newBuilder().addAllRows(part).setMore(more);
    part.forEach(row -> bytes -= row.getSerializedSize() + ROW_OVERHEAD_BYTES);
    part.clear();
    complete = 0;
    entries.accept(entry);
  }
}
