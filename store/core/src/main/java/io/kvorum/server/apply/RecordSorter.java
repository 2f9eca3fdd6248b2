package io.kvorum.server.apply;

import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.RangeRequest.SortTarget;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Finds the first records of a range in a sort order. It holds about twice as many records as are
 * wanted, and compares values in place without copying them.
 */
final class RecordSorter {
  /** What a record takes on the heap while it is held here; its key and value are not copied. */
  private static final int RECORD_BYTES = 240;

  /** The list is sorted and truncated only when it has at least this many surplus records. */
  private static final int SPARE_RECORDS = 128;

  private record Ranked(Record record, long number, MemorySegment value) {}

  private RecordSorter() {}

  /**
   * Returns the first records in the sort order. Equal records stay in key order, in both
   * directions.
   *
   * @param records the records in key order
   * @param wanted the maximum number of records to return
   * @throws ResponseTooLargeException if they exceed the memory budget
   */
  static List<Record> first(
      Iterator<Record> records,
      SortTarget target,
      boolean descending,
      long wanted,
      ResponseBudget.Reservation memory) {
    Comparator<Ranked> ascending =
        target == SortTarget.VALUE
            ? (a, b) -> compare(a.value(), b.value())
            : Comparator.comparingLong(Ranked::number);
    Comparator<Ranked> order = descending ? ascending.reversed() : ascending;
    List<Ranked> held = new ArrayList<>();
    int reserved = 0;
    for (long position = 0; records.hasNext(); position++) {
      if (held.size() == reserved) {
        memory.add(RECORD_BYTES);
        reserved++;
      }
      held.add(rank(records.next(), target, position));
      if ((held.size() - SPARE_RECORDS) / 2 >= wanted) {
        cut(held, order, wanted);
      }
    }
    cut(held, order, wanted);
    return held.stream().map(Ranked::record).toList();
  }

  private static void cut(List<Ranked> held, Comparator<Ranked> order, long wanted) {
    held.sort(order);
    held.subList((int) Math.min(wanted, held.size()), held.size()).clear();
  }

  private static Ranked rank(Record record, SortTarget target, long position) {
    return switch (target) {
      case KEY, UNRECOGNIZED -> new Ranked(record, position, null);
      case VERSION -> new Ranked(record, record.version(), null);
      case CREATE -> new Ranked(record, record.createRevision(), null);
      case MOD -> new Ranked(record, record.modRevision(), null);
      case VALUE -> {
        MemorySegment bytes = record.bytes();
        KeyValueCodec.Fields fields = KeyValueCodec.parse(bytes);
        yield new Ranked(record, 0, bytes.asSlice(fields.valueOffset(), fields.valueLength()));
      }
    };
  }

  private static int compare(MemorySegment a, MemorySegment b) {
    long at = a.mismatch(b);
    if (at < 0 || at == a.byteSize() || at == b.byteSize()) {
      return Long.compare(a.byteSize(), b.byteSize());
    }
    return Byte.compareUnsigned(a.get(ValueLayout.JAVA_BYTE, at), b.get(ValueLayout.JAVA_BYTE, at));
  }
}
