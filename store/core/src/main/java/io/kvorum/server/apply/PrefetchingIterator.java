package io.kvorum.server.apply;

import io.kvorum.mvcc.Record;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Loads a part of each record. One that is not in the page cache is requested from the disk
 * together with the next ones.
 */
final class PrefetchingIterator implements Iterator<Record> {
  private static final int RECORDS_MAX = 512;
  private static final long BYTES_MAX = 8L << 20;

  private final Iterator<Record> records;
  private final Record.Part part;
  private final Consumer<List<Record>> prefetch;
  private Iterator<Record> requested = Collections.emptyIterator();

  PrefetchingIterator(Iterator<Record> records, Record.Part part, Consumer<List<Record>> prefetch) {
    this.records = records;
    this.part = part;
    this.prefetch = prefetch;
  }

  @Override
  public boolean hasNext() {
    return requested.hasNext() || records.hasNext();
  }

  @Override
  public Record next() {
    boolean wasRequested = requested.hasNext();
    Record record = wasRequested ? requested.next() : records.next();
    if (!wasRequested && !record.isInMemory(part)) {
      List<Record> batch = new ArrayList<>(List.of(record));
      long bytes = record.length();
      while (batch.size() < RECORDS_MAX && bytes < BYTES_MAX && records.hasNext()) {
        batch.add(records.next());
        bytes += batch.getLast().length();
      }
      prefetch.accept(batch);
      requested = batch.listIterator(1);
    }
    record.load(part);
    return record;
  }
}
