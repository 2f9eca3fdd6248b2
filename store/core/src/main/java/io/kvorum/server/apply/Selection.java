package io.kvorum.server.apply;

import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.Record;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest.SortOrder;
import io.kvorum.protocol.etcdserverpb.RangeRequest.SortTarget;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import java.util.Iterator;
import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * What a range request selects: by key at a revision, then by the four revision filters, then sorted, then cut to the limit. The count is that of the key range
 * alone, whatever filters and limit say.
 *
 * <p>One quirk is kept: with sort order NONE and a target other than KEY only the first limit + 1 keys, by key, are sorted and cut.
 *
 * @param records valid as long as what they were read from is unchanged; when they are many, each iteration reads them from the store again
 * @param count live keys in the key range at the revision
 * @param more whether the limit cut something off
 */
public record Selection(Iterable<Record> records, long count, boolean more) {
  /** More records in key order than these are not held on the heap. */
  private static final int LISTED_RECORDS_MAX = 2_048;

  /**
   * @param memory is charged for records that must be held to sort them
   * @throws io.kvorum.mvcc.RevisionException if the request's revision is compacted or not there yet
   * @throws ResponseTooLargeException if there are too many to sort
   */
  public static Selection of(KeyReader reader, RangeRequest request, ResponseBudget.Reservation memory) {
    Selection selected = select(reader, request, memory);
    return new Selection(() -> reader.fetch(selected.records.iterator(), returnedPart(request)), selected.count, selected.more);
  }

  /** Returns what the response has of each record. */
  public static Record.Part returnedPart(RangeRequest request) {
    return request.getKeysOnly() ? Record.Part.METADATA : Record.Part.VALUE;
  }

  private static Selection select(KeyReader reader, RangeRequest request, ResponseBudget.Reservation memory) {
    byte[] key = request.getKey().toByteArray();
    byte[] end = request.getRangeEnd().toByteArray();
    long revision = request.getRevision();
    long limit = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    boolean filtered = isFiltered(request);
    boolean byKey = request.getSortTarget() == SortTarget.KEY && request.getSortOrder() != SortOrder.DESCEND;
    if (byKey && !filtered && !request.getCountOnly()) {
      RangeResult first = reader.range(new RangeQuery(key, end, revision, Math.min(limit, LISTED_RECORDS_MAX), false));
      boolean listed = !first.more() || limit <= LISTED_RECORDS_MAX;
      Iterable<Record> records = listed ? first.records() : () -> stream(reader.scan(key, end, revision)).limit(limit).iterator();
      return new Selection(records, first.count(), first.count() > limit);
    }
    long count = reader.range(new RangeQuery(key, end, revision, 0, true)).count();
    if (request.getCountOnly()) {
      return new Selection(List.of(), count, false);
    }
    Record.Part compared = request.getSortTarget() == SortTarget.VALUE ? Record.Part.VALUE : Record.Part.METADATA;
    Supplier<Stream<Record>> matching = () -> stream(reader.fetch(reader.scan(key, end, revision), compared)).filter(record -> !filtered || matches(record, request));
    long oneMore = limit == Long.MAX_VALUE ? limit : limit + 1;
    List<Record> first;
    if (byKey) {
      first = matching.get().limit(Math.min(oneMore, LISTED_RECORDS_MAX + 1)).toList();
      if (first.size() > LISTED_RECORDS_MAX) {
        boolean more = limit < count && matching.get().skip(limit).findFirst().isPresent();
        return new Selection(() -> matching.get().limit(limit).iterator(), count, more);
      }
    } else {
      boolean cutFirst = request.getSortOrder() == SortOrder.NONE && !filtered;
      Iterator<Record> unsorted = matching.get().limit(cutFirst ? oneMore : Long.MAX_VALUE).iterator();
      first = RecordSorter.first(unsorted, request.getSortTarget(), request.getSortOrder() == SortOrder.DESCEND, oneMore, memory);
    }
    boolean more = first.size() > limit;
    return new Selection(more ? first.subList(0, (int) limit) : first, count, more);
  }

  private static Stream<Record> stream(Iterator<Record> records) {
    return StreamSupport.stream(Spliterators.spliteratorUnknownSize(records, Spliterator.ORDERED), false);
  }

  /** Whether a filter or an order may visit all keys of the range, whatever the limit is. */
  public static boolean visitsAllKeys(RangeRequest request) {
    return request.getSortTarget() != SortTarget.KEY || request.getSortOrder() == SortOrder.DESCEND || isFiltered(request);
  }

  /** Whether revisions decide too. */
  public static boolean isFiltered(RangeRequest request) {
    return request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0;
  }

  private static boolean matches(Record record, RangeRequest request) {
    return within(record.modRevision(), request.getMinModRevision(), request.getMaxModRevision())
        && within(record.createRevision(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  /** Bounds are inclusive; 0 is no bound. */
  private static boolean within(long revision, long min, long max) {
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
  }

  /** The response without a header: pairs decoded, values blanked if only keys were asked for. */
  public RangeResponse.Builder toResponse(boolean keysOnly) {
    RangeResponse.Builder response = RangeResponse.newBuilder().setCount(count).setMore(more);
    for (Record record : records) {
      response.addKvs(keysOnly ? Pairs.withoutValue(record) : Pairs.of(record));
    }
    return response;
  }
}
