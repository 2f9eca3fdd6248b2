package io.kvorum.server.quota;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.RangeSize;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.v1.Quota;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides whether the operations of one request fit the quotas, before any of them runs.
 *
 * <ol>
 *   <li>The caller passes the puts and deletes in the order in which they will run.
 *   <li>Their net effect on each prefix is computed. Only the state after the request counts.
 *   <li>A limit refuses the request if the prefix grows and ends above the limit. For bytes, the
 *       keys and values themselves must grow: the revision numbers in a record get longer over
 *       time, and that must not stop a full prefix from being updated.
 * </ol>
 *
 * <p>It looks only at live keys, which do not depend on a member's compaction or segments. Replays
 * of old logs must reach the same decisions, so changing a rule needs a feature level.
 */
public final class QuotaCheck {
  private final QuotaTable table;
  private final WriteTxn before;
  private final NavigableMap<byte[], Put> puts = new TreeMap<>(Arrays::compareUnsigned);
  private final List<KeySpan> deletes = new ArrayList<>();

  private record Put(PutRequest request, List<Quota> quotas) {}

  /**
   * What puts add to a prefix.
   *
   * @param storedBytes the growth of the records
   * @param payloadBytes the growth of the keys and values in them
   */
  private record Growth(long keys, long storedBytes, long payloadBytes) {
    Growth plus(Growth other) {
      return new Growth(
          keys + other.keys, storedBytes + other.storedBytes, payloadBytes + other.payloadBytes);
    }
  }

  /** Begins a check in a transaction that has changed nothing yet. */
  public QuotaCheck(QuotaTable table, WriteTxn before) {
    this.table = table;
    this.before = before;
  }

  /** Adds a put. If it keeps the key's value or lease, the key must exist. */
  public void put(PutRequest request) {
    List<Quota> quotas = table.covering(request.getKey());
    if (!quotas.isEmpty()) {
      puts.put(request.getKey().toByteArray(), new Put(request, quotas));
    }
  }

  /** Adds a delete. etcd's rule against duplicate keys lets some deletes cover an earlier put. */
  public void delete(DeleteRangeRequest request) {
    KeySpan span =
        KeySpan.ofRequest(request.getKey().toByteArray(), request.getRangeEnd().toByteArray());
    if (!span.isEmpty()) {
      deletes.add(span);
      (span.to() == null ? puts.tailMap(span.from()) : puts.subMap(span.from(), span.to())).clear();
    }
  }

  /** Returns a limit that the request would exceed, if there is one. */
  public Optional<Violation> violation() {
    if (puts.isEmpty()) {
      return Optional.empty();
    }
    List<KeySpan> deleted = KeySpan.union(deletes);
    Map<ByteString, Quota> touched = new LinkedHashMap<>();
    Map<ByteString, Growth> growths = new LinkedHashMap<>();
    puts.forEach((key, put) -> {
      Growth growth = growth(key, put.request(), deleted);
      for (Quota quota : put.quotas()) {
        touched.put(quota.getPrefix(), quota);
        growths.merge(quota.getPrefix(), growth, Growth::plus);
      }
    });
    for (Quota quota : touched.values()) {
      Optional<Violation> violation = violation(quota, growths.get(quota.getPrefix()), deleted);
      if (violation.isPresent()) {
        return violation;
      }
    }
    return Optional.empty();
  }

  private Growth growth(byte[] key, PutRequest put, List<KeySpan> deleted) {
    Record previous = before.get(key);
    int previousValueBytes = previous == null ? 0 : valueBytes(previous);
    int valueBytes = put.getIgnoreValue() ? previousValueBytes : put.getValue().size();
    long lease = put.getIgnoreLease() && previous != null ? previous.lease() : put.getLease();
    long revision = before.revision() + 1;
    if (previous == null || !KeySpan.ofRequest(key, new byte[0]).clip(deleted).isEmpty()) {
      int stored = KeyValueCodec.putSize(key.length, revision, revision, 1, valueBytes, lease);
      return new Growth(1, stored, (long) key.length + valueBytes);
    }
    int stored =
        KeyValueCodec.putSize(
            key.length,
            previous.createRevision(),
            revision,
            previous.version() + 1,
            valueBytes,
            lease);
    return new Growth(0, (long) stored - previous.length(), (long) valueBytes - previousValueBytes);
  }

  private Optional<Violation> violation(Quota quota, Growth growth, List<KeySpan> deleted) {
    boolean addsKeys = quota.getMaxKeys() > 0 && growth.keys() > 0;
    boolean addsBytes = quota.getMaxBytes() > 0 && growth.payloadBytes() > 0;
    if (!addsKeys && !addsBytes) {
      return Optional.empty();
    }
    KeySpan prefix = KeySpan.ofPrefix(quota.getPrefix().toByteArray());
    RangeSize used = before.size(prefix.from(), prefix.to());
    List<KeySpan> deletedHere = prefix.clip(deleted);
    RangeSize freed = RangeSize.EMPTY;
    for (KeySpan span : deletedHere) {
      freed = freed.plus(before.size(span.from(), span.to()));
    }
    if (addsKeys && exceeds(used.keys(), growth.keys() - freed.keys(), quota.getMaxKeys())) {
      return Optional.of(new Violation(quota, Violation.Limit.KEYS));
    }
    if (addsBytes
        && exceeds(used.liveBytes(), growth.storedBytes() - freed.liveBytes(), quota.getMaxBytes())
        && payloadBytes(deletedHere) < growth.payloadBytes()) {
      return Optional.of(new Violation(quota, Violation.Limit.BYTES));
    }
    return Optional.empty();
  }

  private static boolean exceeds(long used, long growth, long limit) {
    return growth > 0 && used + growth > limit;
  }

  /** Reads records, but only if together they are smaller than the request's puts. */
  private long payloadBytes(List<KeySpan> spans) {
    long bytes = 0;
    for (KeySpan span : spans) {
      for (Iterator<Record> live = before.scan(span.from(), span.rangeEnd(), 0); live.hasNext(); ) {
        KeyValueCodec.Fields fields = KeyValueCodec.parse(live.next().bytes());
        bytes += (long) fields.keyLength() + fields.valueLength();
      }
    }
    return bytes;
  }

  private static int valueBytes(Record record) {
    return KeyValueCodec.parse(record.bytes()).valueLength();
  }
}
