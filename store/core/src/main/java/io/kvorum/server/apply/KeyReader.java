package io.kvorum.server.apply;

import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WriteTxn;
import java.util.Iterator;

/** What a range or a comparison reads from: a published view, or the transaction under way. */
public interface KeyReader {
  /** Newest revision that reads see. */
  long revision();

  RangeResult range(RangeQuery query);

  /** The live records of a range in key order, read one at a time. */
  Iterator<Record> scan(byte[] key, byte[] end, long revision);

  /** Newest live record of a key, or null. */
  Record get(byte[] key);

  /** Announces that the caller will read this part of each record. See {@link ViewReader}. */
  default Iterator<Record> fetch(Iterator<Record> records, Record.Part part) {
    return records;
  }

  /** As the other method, for one record. */
  default Record fetch(Record record, Record.Part part) {
    return record;
  }

  static KeyReader of(WriteTxn txn) {
    return new KeyReader() {
      @Override
      public long revision() {
        return txn.revision();
      }

      @Override
      public RangeResult range(RangeQuery query) {
        return txn.range(query);
      }

      @Override
      public Iterator<Record> scan(byte[] key, byte[] end, long revision) {
        return txn.scan(key, end, revision);
      }

      @Override
      public Record get(byte[] key) {
        return txn.get(key);
      }

      @Override
      public Iterator<Record> fetch(Iterator<Record> records, Record.Part part) {
        return new PrefetchingIterator(records, part, batch -> txn.prefetch(batch, part));
      }
    };
  }
}
