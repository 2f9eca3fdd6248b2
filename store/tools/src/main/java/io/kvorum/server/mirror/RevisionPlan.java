package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Turns the events of one revision into operations that etcd accepts and that make the same events.
 *
 * <p>etcd rejects a transaction that puts and deletes one key, with two exceptions. They are the
 * only ways in which a revision can change a key twice, so the plan uses them too:
 *
 * <ul>
 *   <li>A nested transaction may delete what an earlier one has put.
 *   <li>A range without an end may delete what is put later.
 * </ul>
 */
final class RevisionPlan {
  /** etcd's default for --max-txn-ops. A nested transaction gets what its parent leaves over. */
  static final int OPERATIONS_MAX = 128;

  /** Eight levels of this width fit the limit, and hold more operations than any request. */
  private static final int NESTED_MAX = 16;

  static final ByteString NO_END = ByteString.copyFrom(new byte[1]);
  static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  /** Each form is smaller than the one before it, and needs more reads. */
  enum Form {
    /** One operation for each event. */
    PLAIN,
    /** Adjacent deletions become ranges. */
    RANGES,
    /** Ranges also get short bounds, and unchanged values are left out. */
    SMALLEST
  }

  /** The destination's keys before the revision. */
  interface Before {
    /** Counts the keys of a range. The result is empty if the bounds do not fit into a request. */
    OptionalLong count(ByteString from, ByteString end);

    Optional<KeyValue> get(ByteString key);
  }

  private final List<Event> events;
  private final Form form;
  private final Before before;
  private final NavigableSet<ByteString> laterPuts = new TreeSet<>(ORDER);

  /** What the events so far add to the count of a range that contains the key: -1, 0 or 1. */
  private final NavigableMap<ByteString, Integer> countChanges = new TreeMap<>(ORDER);

  /** A deletion and the number of events that it makes. */
  private record Deletion(DeleteRangeRequest request, int keys) {}

  private RevisionPlan(List<Event> events, Form form, Before before) {
    this.events = events;
    this.form = form;
    this.before = before;
    events.stream()
        .filter(event -> !isDelete(event))
        .forEach(event -> laterPuts.add(event.getKv().getKey()));
  }

  static List<RequestOp> operations(List<Event> events, Form form, Before before) {
    return nested(new RevisionPlan(events, form, before).flat());
  }

  private List<RequestOp> flat() {
    List<RequestOp> operations = new ArrayList<>();
    for (int next = 0; next < events.size(); ) {
      if (!isDelete(events.get(next))) {
        operations.add(put(events.get(next++).getKv()));
        continue;
      }
      int end = deleteRunEnd(events, next);
      while (next < end) {
        Deletion deletion = deletion(next, end);
        operations.add(RequestOp.newBuilder().setRequestDeleteRange(deletion.request()).build());
        for (int i = 0; i < deletion.keys(); i++) {
          countChanges.merge(key(next++), -1, Integer::sum);
        }
      }
    }
    return operations;
  }

  private RequestOp put(KeyValue pair) {
    laterPuts.remove(pair.getKey());
    boolean created = pair.getVersion() == 1;
    if (created) {
      countChanges.merge(pair.getKey(), 1, Integer::sum);
    }
    boolean unchanged =
        form == Form.SMALLEST
            && !created
            && !pair.getValue().isEmpty()
            && before
                .get(pair.getKey())
                .filter(old -> old.getValue().equals(pair.getValue()))
                .isPresent();
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(pair.getKey()).setLease(pair.getLease());
    return RequestOp.newBuilder()
        .setRequestPut(unchanged ? put.setIgnoreValue(true) : put.setValue(pair.getValue()))
        .build();
  }

  /** Returns one operation for as many deletions as possible from the start of an ascending run. */
  private Deletion deletion(int first, int end) {
    DeleteRangeRequest single = DeleteRangeRequest.newBuilder().setKey(key(first)).build();
    if (laterPuts.contains(key(first))) {
      // The source's range had no end either, so the rest of the run is all keys from here on.
      Deletion rest = new Deletion(single.toBuilder().setRangeEnd(NO_END).build(), end - first);
      return form == Form.SMALLEST ? range(first, end - first, true).orElse(rest) : rest;
    }
    Deletion best = new Deletion(single, 1);
    if (form == Form.PLAIN) {
      return best;
    }
    // The length doubles until it fails, and is then bisected.
    int tooMany = end - first + 1;
    while (best.keys() + 1 < tooMany) {
      int keys = Math.min(2 * best.keys(), (best.keys() + tooMany) / 2);
      Optional<Deletion> longer = range(first, keys, false);
      if (longer.isPresent()) {
        best = longer.get();
      } else {
        tooMany = keys;
      }
    }
    if (form == Form.SMALLEST && best.keys() == 1) {
      return range(first, 1, false)
          .filter(found -> found.request().getSerializedSize() < single.getSerializedSize())
          .orElse(best);
    }
    return best;
  }

  /** Returns a range that holds exactly the keys of these events, if there is one. */
  private Optional<Deletion> range(int first, int keys, boolean endless) {
    ByteString low = key(first);
    ByteString high = key(first + keys - 1);
    int longest = Math.max(low.size(), high.size());
    for (int bytes = form == Form.SMALLEST ? 1 : longest; bytes < 2 * longest; bytes *= 2) {
      ByteString from = low.substring(0, Math.min(bytes, low.size()));
      ByteString end = endless ? NO_END : above(high, bytes);
      if (holdsExactly(from, end, keys)) {
        return Optional.of(
            new Deletion(
                DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(end).build(), keys));
      }
    }
    return Optional.empty();
  }

  private boolean holdsExactly(ByteString from, ByteString end, int keys) {
    boolean endless = end.equals(NO_END);
    if (!endless && !laterPuts.subSet(from, end).isEmpty()) {
      return false;
    }
    long change =
        (endless ? countChanges.tailMap(from) : countChanges.subMap(from, end))
            .values().stream().mapToLong(Integer::longValue).sum();
    return before.count(from, end).equals(OptionalLong.of(keys - change));
  }

  /** Returns the lowest end of a range with this key that uses only its first bytes. */
  private static ByteString above(ByteString key, int bytes) {
    if (bytes >= key.size()) {
      return key.concat(ByteString.copyFrom(new byte[1]));
    }
    byte[] prefix = key.substring(0, bytes).toByteArray();
    for (int last = bytes - 1; last >= 0; last--) {
      if (++prefix[last] != 0) {
        return ByteString.copyFrom(prefix, 0, last + 1);
      }
    }
    return NO_END;
  }

  /**
   * Keeps each list short enough, and puts a deletion into a later list than the puts that it
   * covers.
   */
  private static List<RequestOp> nested(List<RequestOp> operations) {
    if (listEnd(operations, 0, OPERATIONS_MAX) == operations.size()) {
      return operations;
    }
    List<RequestOp> level = operations;
    do {
      List<RequestOp> parents = new ArrayList<>();
      for (int first = 0, end; first < level.size(); first = end) {
        end = listEnd(level, first, NESTED_MAX);
        parents.add(
            RequestOp.newBuilder()
                .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(level.subList(first, end)))
                .build());
      }
      level = parents;
    } while (level.size() > NESTED_MAX);
    return level;
  }

  private static int listEnd(List<RequestOp> operations, int first, int lengthMax) {
    NavigableSet<ByteString> puts = new TreeSet<>(ORDER);
    int end = first;
    for (; end < Math.min(operations.size(), first + lengthMax); end++) {
      RequestOp operation = operations.get(end);
      if (operation.hasRequestPut()) {
        puts.add(operation.getRequestPut().getKey());
      } else if (operation.hasRequestDeleteRange()) {
        DeleteRangeRequest range = operation.getRequestDeleteRange();
        ByteString put = puts.ceiling(range.getKey());
        if (put != null
            && (put.equals(range.getKey()) || ORDER.compare(put, range.getRangeEnd()) < 0)) {
          break;
        }
      }
    }
    return end;
  }

  /** Returns the end of the deletions in ascending key order that begin at {@code first}. */
  static int deleteRunEnd(List<Event> events, int first) {
    int end = first;
    while (end < events.size()
        && isDelete(events.get(end))
        && (end == first
            || ORDER.compare(events.get(end - 1).getKv().getKey(), events.get(end).getKv().getKey())
                < 0)) {
      end++;
    }
    return end;
  }

  static boolean isDelete(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }

  private ByteString key(int index) {
    return events.get(index).getKv().getKey();
  }
}
