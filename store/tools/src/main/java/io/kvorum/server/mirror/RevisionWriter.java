package io.kvorum.server.mirror;

import static io.kvorum.server.mirror.RevisionPlan.NO_END;
import static io.kvorum.server.mirror.RevisionPlan.ORDER;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.standby.DivergedException;
import io.kvorum.server.standby.KeyHistory;
import io.kvorum.server.standby.RemoteCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Repeats one revision of the source as one request, so that the destination gives its changes the
 * same revision and order.
 *
 * <p>Events can be far larger than the request that made them. While the destination refuses a
 * request for its size, the writer tries the next of these:
 *
 * <ol>
 *   <li>one operation for each event, if they are few;
 *   <li>the revocation of a lease;
 *   <li>the smaller forms of {@link RevisionPlan};
 *   <li>the smallest form without conditions.
 * </ol>
 *
 * <p>The conditions keep a transaction from replacing another client's write, and from taking
 * effect twice if an earlier attempt that timed out still arrives. Where they cannot cover
 * everything, the writer also reads the destination's revision just before the request.
 */
final class RevisionWriter {
  private final RemoteCluster source;
  private final RemoteCluster destination;

  RevisionWriter(RemoteCluster source, RemoteCluster destination) {
    this.source = source;
    this.destination = destination;
  }

  /** Writes the events, and returns the lease that it has revoked to do so, if any. */
  OptionalLong write(long revision, List<Event> events) throws IOException {
    RevisionPlan.Before before = new DestinationKeys(destination, revision - 1);
    if (events.size() <= RevisionPlan.OPERATIONS_MAX) {
      List<RequestOp> plain = RevisionPlan.operations(events, RevisionPlan.Form.PLAIN, before);
      List<Compare> guard = new ArrayList<>(unchanged(revision, plain));
      // An event needs at most two conditions, but a nested transaction leaves no room for them.
      if (2 * events.size() <= RevisionPlan.OPERATIONS_MAX && !isNested(plain)) {
        guard.addAll(stillExisting(events));
      } else if (isMade(revision)) {
        return OptionalLong.empty();
      }
      if (transact(revision, guard, plain)) {
        return OptionalLong.empty();
      }
    }
    OptionalLong lease = leaseOfAll(events, before);
    if (lease.isPresent() && !isMade(revision)) {
      LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease.getAsLong()).build();
      requireRevision(
          destination.call(LeaseGrpc.getLeaseRevokeMethod(), request).getHeader(), revision);
      return lease;
    }
    List<RequestOp> ranges = RevisionPlan.operations(events, RevisionPlan.Form.RANGES, before);
    if (isMade(revision) || transact(revision, unchanged(revision, ranges), ranges)) {
      return OptionalLong.empty();
    }
    List<RequestOp> smallest = RevisionPlan.operations(events, RevisionPlan.Form.SMALLEST, before);
    if (isMade(revision) || transact(revision, unchanged(revision, smallest), smallest)) {
      return OptionalLong.empty();
    }
    if (isMade(revision) || transact(revision, List.of(), smallest)) {
      return OptionalLong.empty();
    }
    throw new IOException(
        "revision "
            + revision
            + " has "
            + events.size()
            + " changes and does not fit into one request; raise --max-txn-ops and"
            + " --max-request-bytes on the destination");
  }

  private static void requireRevision(ResponseHeader header, long revision)
      throws DivergedException {
    if (header.getRevision() != revision) {
      throw otherWriter(header.getRevision(), revision);
    }
  }

  static DivergedException otherWriter(long found, long expected) {
    return new DivergedException(
        "the destination is at revision "
            + found
            + " instead of "
            + expected
            + ", so a client has written to it or one of its leases has expired");
  }

  /** Returns whether an earlier attempt has made the revision, and fails if another client has. */
  private boolean isMade(long revision) throws DivergedException {
    ResponseHeader header = destination.header();
    if (header.getRevision() == revision - 1) {
      return false;
    }
    requireOwn(header, revision);
    return true;
  }

  private void requireOwn(ResponseHeader header, long revision) throws DivergedException {
    if (header.getRevision() != revision) {
      throw otherWriter(header.getRevision(), revision - 1);
    }
    try {
      KeyHistory.compare(source, destination, revision);
    } catch (DivergedException differs) {
      throw otherWriter(revision, revision - 1);
    }
  }

  /** Returns the conditions that no key of these operations has this revision or a later one. */
  private static List<Compare> unchanged(long revision, List<RequestOp> operations) {
    List<KeyRange> ranges = ranges(operations).toList();
    if (isNested(operations)) {
      ByteString first = ranges.stream().map(KeyRange::key).min(ORDER).orElseThrow();
      ByteString end =
          ranges.stream()
              .map(range -> range.end().isEmpty() ? KeyRange.after(range.key()) : range.end())
              .max(Comparator.<ByteString, Boolean>comparing(NO_END::equals).thenComparing(ORDER))
              .orElseThrow();
      ranges = List.of(new KeyRange(first, end));
    }
    return ranges.stream()
        .map(range -> modified(range, Compare.CompareResult.LESS, revision))
        .toList();
  }

  private static boolean isNested(List<RequestOp> operations) {
    return operations.getFirst().hasRequestTxn();
  }

  private static Stream<KeyRange> ranges(List<RequestOp> operations) {
    return operations.stream()
        .flatMap(operation -> {
          DeleteRangeRequest deletion = operation.getRequestDeleteRange();
          return switch (operation.getRequestCase()) {
            case REQUEST_TXN -> ranges(operation.getRequestTxn().getSuccessList());
            case REQUEST_PUT ->
                Stream.of(new KeyRange(operation.getRequestPut().getKey(), ByteString.EMPTY));
            default -> Stream.of(new KeyRange(deletion.getKey(), deletion.getRangeEnd()));
          };
        });
  }

  /** A deletion by another client leaves no revision to compare. */
  private static List<Compare> stillExisting(List<Event> events) {
    Set<ByteString> seen = new HashSet<>();
    List<Compare> conditions = new ArrayList<>();
    for (Event event : events) {
      KeyValue pair = event.getKv();
      if (seen.add(pair.getKey()) && pair.getVersion() != 1) {
        KeyRange key = new KeyRange(pair.getKey(), ByteString.EMPTY);
        conditions.add(modified(key, Compare.CompareResult.GREATER, 0));
      }
    }
    return conditions;
  }

  private static Compare modified(KeyRange range, Compare.CompareResult result, long revision) {
    return Compare.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(result)
        .setModRevision(revision)
        .build();
  }

  /**
   * Returns false if the request exceeds the destination's limits, in which case it has no effect.
   */
  private boolean transact(long revision, List<Compare> guard, List<RequestOp> operations)
      throws DivergedException {
    try {
      // A put of the largest size leaves no room for a transaction around it.
      if (guard.isEmpty() && operations.size() == 1 && operations.getFirst().hasRequestPut()) {
        var put = operations.getFirst().getRequestPut();
        requireRevision(destination.call(KVGrpc.getPutMethod(), put).getHeader(), revision);
        return true;
      }
      var request = TxnRequest.newBuilder().addAllCompare(guard).addAllSuccess(operations).build();
      TxnResponse response = destination.call(KVGrpc.getTxnMethod(), request);
      if (response.getSucceeded()) {
        requireRevision(response.getHeader(), revision);
      } else {
        requireOwn(response.getHeader(), revision);
      }
      return true;
    } catch (StatusRuntimeException refused) {
      if (exceedsLimits(refused.getStatus())) {
        return false;
      }
      throw refused;
    }
  }

  private static boolean exceedsLimits(Status status) {
    // gRPC refuses a message that is far too large before the server sees it. Go and Java word that
    // differently.
    String text = String.valueOf(status.getDescription());
    return EtcdError.TOO_MANY_TXN_OPERATIONS.is(status)
        || EtcdError.REQUEST_IS_TOO_LARGE.is(status)
        || (status.getCode() == Status.Code.RESOURCE_EXHAUSTED
            && (text.contains("larger than max") || text.contains("exceeds maximum size")));
  }

  /** Returns the lease whose revocation makes exactly these events. */
  private OptionalLong leaseOfAll(List<Event> events, RevisionPlan.Before before) {
    if (RevisionPlan.deleteRunEnd(events, 0) < events.size()) {
      return OptionalLong.empty();
    }
    long lease = before.get(events.getFirst().getKv().getKey()).map(KeyValue::getLease).orElse(0L);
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

  /** Reads at a fixed revision, because an attempt that timed out may take effect meanwhile. */
  private record DestinationKeys(RemoteCluster destination, long revision)
      implements RevisionPlan.Before {
    @Override
    public OptionalLong count(ByteString from, ByteString end) {
      try {
        return OptionalLong.of(
            read(RangeRequest.newBuilder().setKey(from).setRangeEnd(end).setCountOnly(true))
                .getCount());
      } catch (StatusRuntimeException refused) {
        if (exceedsLimits(refused.getStatus())) {
          return OptionalLong.empty();
        }
        throw refused;
      }
    }

    @Override
    public Optional<KeyValue> get(ByteString key) {
      return read(RangeRequest.newBuilder().setKey(key)).getKvsList().stream().findFirst();
    }

    private RangeResponse read(RangeRequest.Builder request) {
      return destination.call(KVGrpc.getRangeMethod(), request.setRevision(revision).build());
    }
  }
}
