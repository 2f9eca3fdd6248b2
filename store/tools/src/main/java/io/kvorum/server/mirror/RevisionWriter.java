package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.standby.DivergedException;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Repeats one revision of the source as one request, so that the destination gives its changes the
 * same revision and order.
 */
final class RevisionWriter {
  /**
   * etcd's default for --max-txn-ops. A nested transaction may have as many operations as its
   * parent leaves over.
   */
  private static final int OPERATIONS_MAX = 128;

  private static final int NESTED_MAX = OPERATIONS_MAX / 2;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final RemoteCluster destination;

  RevisionWriter(RemoteCluster destination) {
    this.destination = destination;
  }

  /** Writes the events, and returns the lease that it has revoked to do so, if any. */
  OptionalLong write(long revision, List<Event> events) throws IOException {
    boolean large = events.size() > OPERATIONS_MAX;
    OptionalLong lease = large ? leaseOfAll(events) : OptionalLong.empty();
    ResponseHeader header =
        lease.isPresent()
            ? destination
                .call(
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(lease.getAsLong()).build())
                .getHeader()
            : transact(
                revision,
                events,
                large
                    ? nested(withRanges(events))
                    : events.stream().map(RevisionWriter::operation).toList());
    if (header.getRevision() != revision) {
      throw otherWriter(header.getRevision(), revision);
    }
    return lease;
  }

  static DivergedException otherWriter(long found, long expected) {
    return new DivergedException(
        "the destination is at revision "
            + found
            + " instead of "
            + expected
            + ", so a client has written to it or one of its leases has expired");
  }

  private ResponseHeader transact(long revision, List<Event> events, List<RequestOp> operations)
      throws IOException {
    // An earlier attempt that timed out may still arrive. This condition lets only one of them take
    // effect.
    Event guard =
        events.stream().filter(event -> !isDelete(event)).findFirst().orElse(events.getFirst());
    Compare.Builder notYet =
        Compare.newBuilder()
            .setKey(guard.getKv().getKey())
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.LESS)
            .setModRevision(revision);
    try {
      return destination
          .call(
              KVGrpc.getTxnMethod(),
              TxnRequest.newBuilder().addCompare(notYet).addAllSuccess(operations).build())
          .getHeader();
    } catch (StatusRuntimeException refused) {
      if (EtcdError.TOO_MANY_TXN_OPERATIONS.is(refused.getStatus())
          || EtcdError.REQUEST_IS_TOO_LARGE.is(refused.getStatus())) {
        throw new IOException(
            "revision "
                + revision
                + " has "
                + events.size()
                + " changes and does not fit into one request; raise --max-txn-ops and"
                + " --max-request-bytes on the destination",
            refused);
      }
      throw refused;
    }
  }

  /** Returns the lease whose revocation makes exactly these events. */
  private OptionalLong leaseOfAll(List<Event> events) {
    if (deleteRunEnd(events, 0) < events.size()) {
      return OptionalLong.empty();
    }
    RangeResponse first =
        destination.call(
            KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key(events, 0)).build());
    long lease = first.getKvsCount() == 0 ? 0 : first.getKvs(0).getLease();
    if (lease == 0) {
      return OptionalLong.empty();
    }
    List<ByteString> keys =
        destination
            .call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build())
            .getKeysList();
    return Set.copyOf(keys)
            .equals(
                events.stream().map(event -> event.getKv().getKey()).collect(Collectors.toSet()))
        ? OptionalLong.of(lease)
        : OptionalLong.empty();
  }

  private List<RequestOp> withRanges(List<Event> events) {
    NavigableSet<ByteString> puts = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    events.stream()
        .filter(event -> !isDelete(event))
        .forEach(event -> puts.add(event.getKv().getKey()));
    List<RequestOp> operations = new ArrayList<>();
    for (int first = 0; first < events.size(); ) {
      int end = Math.max(first + 1, deleteRunEnd(events, first));
      addRanges(events.subList(first, end), puts, operations);
      first = end;
    }
    return operations;
  }

  /** Halves a run of deletions until each part is all that the destination has in its range. */
  private void addRanges(
      List<Event> run, NavigableSet<ByteString> puts, List<RequestOp> operations) {
    if (run.size() == 1) {
      operations.add(operation(run.getFirst()));
      return;
    }
    ByteString from = key(run, 0);
    ByteString end = key(run, run.size() - 1).concat(ZERO);
    if (puts.subSet(from, end).isEmpty()
        && destination
                .call(
                    KVGrpc.getRangeMethod(),
                    RangeRequest.newBuilder()
                        .setKey(from)
                        .setRangeEnd(end)
                        .setCountOnly(true)
                        .build())
                .getCount()
            == run.size()) {
      operations.add(
          RequestOp.newBuilder()
              .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(end))
              .build());
      return;
    }
    addRanges(run.subList(0, run.size() / 2), puts, operations);
    addRanges(run.subList(run.size() / 2, run.size()), puts, operations);
  }

  /** Returns the end of the deletions in ascending key order that begin at {@code first}. */
  private static int deleteRunEnd(List<Event> events, int first) {
    int end = first;
    while (end < events.size()
        && isDelete(events.get(end))
        && (end == first
            || ByteString.unsignedLexicographicalComparator()
                    .compare(key(events, end - 1), key(events, end))
                < 0)) {
      end++;
    }
    return end;
  }

  private static List<RequestOp> nested(List<RequestOp> operations) {
    if (operations.size() <= OPERATIONS_MAX || operations.size() > NESTED_MAX * NESTED_MAX) {
      return operations;
    }
    List<RequestOp> groups = new ArrayList<>();
    for (int first = 0; first < operations.size(); first += NESTED_MAX) {
      List<RequestOp> group =
          operations.subList(first, Math.min(operations.size(), first + NESTED_MAX));
      groups.add(
          RequestOp.newBuilder()
              .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(group))
              .build());
    }
    return groups;
  }

  private static RequestOp operation(Event event) {
    KeyValue pair = event.getKv();
    return isDelete(event)
        ? RequestOp.newBuilder()
            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(pair.getKey()))
            .build()
        : RequestOp.newBuilder()
            .setRequestPut(
                PutRequest.newBuilder()
                    .setKey(pair.getKey())
                    .setValue(pair.getValue())
                    .setLease(pair.getLease()))
            .build();
  }

  private static boolean isDelete(Event event) {
    return event.getType() == Event.EventType.DELETE;
  }

  private static ByteString key(List<Event> events, int index) {
    return events.get(index).getKv().getKey();
  }
}
