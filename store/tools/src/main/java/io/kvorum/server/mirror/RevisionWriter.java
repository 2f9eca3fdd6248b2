package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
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
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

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
 *   <li>the smallest form without the condition that guards against a repeated attempt.
 * </ol>
 */
final class RevisionWriter {
  private final RemoteCluster destination;

  RevisionWriter(RemoteCluster destination) {
    this.destination = destination;
  }

  /** Writes the events, and returns the lease that it has revoked to do so, if any. */
  OptionalLong write(long revision, List<Event> events) throws IOException {
    RevisionPlan.Before before = new DestinationKeys(destination, revision - 1);
    List<Compare> guard = guard(revision, events);
    if (events.size() <= RevisionPlan.OPERATIONS_MAX
        && transact(
            revision, guard, RevisionPlan.operations(events, RevisionPlan.Form.PLAIN, before))) {
      return OptionalLong.empty();
    }
    OptionalLong lease = leaseOfAll(events, before);
    if (lease.isPresent()) {
      LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease.getAsLong()).build();
      requireRevision(
          destination.call(LeaseGrpc.getLeaseRevokeMethod(), request).getHeader(), revision);
      return lease;
    }
    if (transact(
        revision, guard, RevisionPlan.operations(events, RevisionPlan.Form.RANGES, before))) {
      return OptionalLong.empty();
    }
    List<RequestOp> smallest = RevisionPlan.operations(events, RevisionPlan.Form.SMALLEST, before);
    if (transact(revision, guard, smallest) || transact(revision, List.of(), smallest)) {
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

  /**
   * An earlier attempt that timed out may still arrive. These conditions let only one of them take
   * effect. A revision that only creates keys and deletes them again leaves nothing to test, and
   * its repetition shows as another writer.
   */
  private static List<Compare> guard(long revision, List<Event> events) {
    Set<ByteString> created = new HashSet<>();
    Set<ByteString> surviving = new LinkedHashSet<>();
    for (Event event : events) {
      ByteString key = event.getKv().getKey();
      if (!RevisionPlan.isDelete(event)) {
        surviving.add(key);
        if (event.getKv().getVersion() == 1) {
          created.add(key);
        }
      } else if (created.contains(key)) {
        surviving.remove(key);
      } else {
        return List.of(
            modified(key, Compare.CompareResult.GREATER, 0),
            modified(key, Compare.CompareResult.LESS, revision));
      }
    }
    return surviving.stream()
        .limit(1)
        .map(key -> modified(key, Compare.CompareResult.LESS, revision))
        .toList();
  }

  private static Compare modified(ByteString key, Compare.CompareResult result, long revision) {
    return Compare.newBuilder()
        .setKey(key)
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
      boolean bare =
          guard.isEmpty() && operations.size() == 1 && operations.getFirst().hasRequestPut();
      requireRevision(
          bare
              ? destination
                  .call(KVGrpc.getPutMethod(), operations.getFirst().getRequestPut())
                  .getHeader()
              : destination
                  .call(
                      KVGrpc.getTxnMethod(),
                      TxnRequest.newBuilder()
                          .addAllCompare(guard)
                          .addAllSuccess(operations)
                          .build())
                  .getHeader(),
          revision);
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
