package io.kvorum.server.apply;

import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import java.util.Iterator;
import java.util.List;

/**
 * Reads from a published view, and verifies each record that is fetched.
 *
 * <p>If a record is not in the page cache, a reader that may wait requests it from the disk
 * together with the next ones. Any other reader throws {@link NotInMemoryException}.
 */
public final class ViewReader implements KeyReader {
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
    return new PrefetchingIterator(
        records,
        part,
        batch -> {
          if (!mayWait) {
            throw new NotInMemoryException();
          }
          view.prefetch(batch, part);
        });
  }
}
