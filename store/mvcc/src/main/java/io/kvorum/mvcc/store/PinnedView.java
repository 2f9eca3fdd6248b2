package io.kvorum.mvcc.store;

import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.RevisionException;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.segment.Prefetcher;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** One reader's hold on a {@link StoreView}. Closing twice does no harm. */
final class PinnedView implements ReadView {
  private final StoreView view;
  private final Reader reader;
  private final Runnable onClose;
  private final WorkListener work;
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * @param view already acquired for this reader
   * @param onClose run once
   */
  PinnedView(StoreView view, Runnable onClose, WorkListener work) {
    this.work = work;
    this.view = view;
    this.onClose = onClose;
    this.reader = new Reader(view.index(), view.log()::findPut);
  }

  @Override
  public long revision() {
    return view.revision();
  }

  @Override
  public long compactRevision() {
    return view.floor();
  }

  @Override
  public RangeResult range(RangeQuery query) {
    return reader.range(query, resolve(query.revision()));
  }

  @Override
  public Iterator<Record> scan(byte[] key, byte[] end, long revision) {
    return reader.scan(KeyRange.of(key, end), resolve(revision));
  }

  @Override
  public long indexedKeys(byte[] key, byte[] end) {
    KeyRange range = KeyRange.of(key, end);
    return view.index().indexedKeys(range.from(), range.to());
  }

  @Override
  public Record get(byte[] key) {
    return reader.get(key, view.revision());
  }

  @Override
  public Record getAt(byte[] key, long revision) {
    Reader.check(revision, view.floor(), view.revision());
    return reader.get(key, revision);
  }

  @Override
  public void prefetch(List<Record> records, Record.Part part) {
    Prefetcher.prefetch(records, part);
  }

  @Override
  public KeySizes sizes() {
    return view.index().sizes();
  }

  @Override
  public void changes(long main, int sub, RevisionLog.Visitor visitor) {
    if (main < view.floor()) {
      throw new RevisionException.Compacted(view.floor());
    }
    view.log().forEach(main, sub, view.revision(), surviving(visitor));
  }

  @Override
  public void history(RevisionLog.Visitor visitor) {
    view.log().verifySideFiles();
    view.log().forEachVerified(0, view.revision(), surviving(visitor));
  }

  private RevisionLog.Visitor surviving(RevisionLog.Visitor visitor) {
    return record -> {
      boolean survives = record.main() > view.floor() || StoreView.survives(view.index(), view.floor(), record.key(), record.main(), record.sub());
      return !survives || visitor.visit(record);
    };
  }

  @Override
  public HashResult hash(long revision) {
    if (revision > 0) {
      Reader.check(revision, view.floor(), view.revision());
    }
    return new Hasher(view).hash(revision == 0 ? view.revision() : revision, work);
  }

  @Override
  public HashResult hash(long revision, long floor) {
    StoreView compacted = new StoreView(view.index(), view.log(), view.revision(), Math.max(floor, view.floor()));
    Reader.check(revision, compacted.floor(), view.revision());
    return new Hasher(compacted).hash(revision, work);
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      view.release();
      onClose.run();
    }
  }

  private long resolve(long revision) {
    if (revision <= 0) {
      return view.revision();
    }
    Reader.check(revision, view.floor(), view.revision());
    return revision;
  }
}
