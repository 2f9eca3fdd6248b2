package io.kvorum.server.apply;

import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/**
 * Reads from a published view, and verifies each record that is fetched.
 *
 * <p>If a record is not in the page cache, a reader that may wait requests it from the disk
 * together with the next ones. Any other reader throws {@link NotInMemoryException}.
 */
public final class ViewReader implements KeyReader {
  private static final int PREFETCH_RECORDS_MAX = 512;
  private static final long PREFETCH_BYTES_MAX = 8L << 20;

  private final ReadView view;
  private boolean mayWait;

  public ViewReader(ReadView view, boolean mayWait) {
    this.view = view;
    this.mayWait = mayWait;
  }

  public ReadView view() {
    return view;
  }

  /** Call this before a response is sent, because a read cannot be repeated from then on. */
  public void allowWaiting() {
    mayWait = true;
  }

  @Override
  public long revision() {
    return view.revision();
  }

  @Override
  public RangeResult range(RangeQuery query) {
    return view.range(query);
  }

  @Override
  public Iterator<Record> scan(byte[] key, byte[] end, long revision) {
    return view.scan(key, end, revision);
  }

  @Override
  public Record get(byte[] key) {
    return view.get(key);
  }

  @Override
  public Record fetch(Record record, Record.Part part) {
    return fetch(List.of(record).iterator(), part).next();
  }

  @Override
  public Iterator<Record> fetch(Iterator<Record> records, Record.Part part) {
    return new Iterator<>() {
      private Iterator<Record> requested = Collections.emptyIterator();

      @Override
      public boolean hasNext() {
        return requested.hasNext() || records.hasNext();
      }

      @Override
      public Record next() {
        boolean wasRequested = requested.hasNext();
        Record record = wasRequested ? requested.next() : records.next();
        if (!wasRequested && !record.isInMemory(part)) {
          requested = prefetch(record, records, part).listIterator(1);
        }
        record.load(part);
        return record;
      }
    };
  }

  private List<Record> prefetch(Record first, Iterator<Record> rest, Record.Part part) {
    if (!mayWait) {
      throw new NotInMemoryException();
    }
    List<Record> batch = new ArrayList<>(List.of(first));
    long bytes = first.length();
    while (batch.size() < PREFETCH_RECORDS_MAX && bytes < PREFETCH_BYTES_MAX && rest.hasNext()) {
      batch.add(rest.next());
      bytes += batch.getLast().length();
    }
    view.prefetch(batch, part);
    return batch;
  }
}
