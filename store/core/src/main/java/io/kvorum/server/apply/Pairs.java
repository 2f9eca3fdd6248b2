package io.kvorum.server.apply;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;

/** Stored records as messages, copied out of the store. */
public final class Pairs {
  /** What a message takes on the heap beyond its key and value. */
  private static final int MESSAGE_OVERHEAD_BYTES = 160;

  private Pairs() {}

  /**
   * Reserves the heap that these records will take as messages, all of it or none.
   *
   * @throws ResponseTooLargeException if there is no room
   */
  public static void reserve(Iterable<Record> records, boolean keysOnly, ResponseBudget.Reservation memory) {
    long bytes = 0;
    for (Iterator<Record> rest = records.iterator(); rest.hasNext() && bytes <= memory.remainingBytes(); ) {
      Record record = rest.next();
      bytes += MESSAGE_OVERHEAD_BYTES + (keysOnly ? record.key().length : record.length());
    }
    memory.add(bytes);
  }

  public static KeyValue of(Record record) {
    try {
      // The copy is ours alone, so the message may share it.
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(record.toByteArray()).newCodedInput();
      in.enableAliasing(true);
      return KeyValue.parseFrom(in);
    } catch (IOException damaged) {
      throw new UncheckedIOException("record " + record.main() + "_" + record.sub() + " is not a key-value pair", damaged);
    }
  }

  public static KeyValue withoutValue(Record record) {
    return KeyValue.newBuilder()
        .setKey(UnsafeByteOperations.unsafeWrap(record.key()))
        .setCreateRevision(record.createRevision())
        .setModRevision(record.modRevision())
        .setVersion(record.version())
        .setLease(record.lease())
        .build();
  }
}
