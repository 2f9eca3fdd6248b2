package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.ResponseOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** The keys and leases of one instance in memory, with a simulated clock. */
final class SimulatedCluster implements BlockingCalls {
  /** A change of a key. A deletion has the default value and lease. */
  record Change(KeyValue pair, boolean expiry) {}

  record Grant(long ttlSeconds, long expiresAt) {}

  final Map<Long, Grant> leases = new TreeMap<>();
  final Map<ByteString, KeyValue> pairs =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  long revision = 1;
  boolean full;

  private final LongSupplier now;
  private final Consumer<List<Change>> observer;

  SimulatedCluster(LongSupplier now, Consumer<List<Change>> observer) {
    this.now = now;
    this.observer = observer;
  }

  Optional<KeyValue> pair(ByteString key) {
    return Optional.ofNullable(pairs.get(key));
  }

  void requireSpace() {
    if (full) {
      throw EtcdError.NO_SPACE.exception();
    }
  }

  long grant(long id, long ttlSeconds) {
    requireSpace();
    if (leases.containsKey(id)) {
      throw EtcdError.LEASE_ALREADY_EXISTS.exception();
    }
    leases.put(id, new Grant(ttlSeconds, now.getAsLong() + TimeUnit.SECONDS.toNanos(ttlSeconds)));
    return ttlSeconds;
  }

  long renew(long id) {
    Grant old = leases.remove(id);
    if (old == null) {
      return 0;
    }
    leases.put(
        id,
        new Grant(old.ttlSeconds(), now.getAsLong() + TimeUnit.SECONDS.toNanos(old.ttlSeconds())));
    return old.ttlSeconds();
  }

  boolean revoke(long id, boolean expiry) {
    boolean existed = leases.remove(id) != null;
    apply(
        pairs.values().stream()
            .filter(pair -> pair.getLease() == id)
            .map(pair -> InstanceKeys.delete(pair.getKey()))
            .toList(),
        expiry);
    return existed;
  }

  void expire() {
    new TreeMap<>(leases)
        .forEach((id, grant) -> {
          if (grant.expiresAt() <= now.getAsLong()) {
            revoke(id, true);
          }
        });
  }

  void apply(List<RequestOp> operations, boolean expiry) {
    for (RequestOp operation : operations) {
      if (operation.hasRequestPut()) {
        requireSpace();
        long lease = operation.getRequestPut().getLease();
        if (lease != 0 && !leases.containsKey(lease)) {
          throw EtcdError.LEASE_NOT_FOUND.exception();
        }
      }
    }
    List<Change> changes = new ArrayList<>();
    for (RequestOp operation : operations) {
      KeyValue.Builder pair = KeyValue.newBuilder().setModRevision(revision + 1);
      if (operation.hasRequestPut()) {
        pair.setKey(operation.getRequestPut().getKey())
            .setValue(operation.getRequestPut().getValue())
            .setLease(operation.getRequestPut().getLease());
        pairs.put(pair.getKey(), pair.build());
        changes.add(new Change(pair.build(), false));
      } else if (pairs.remove(operation.getRequestDeleteRange().getKey()) != null) {
        changes.add(
            new Change(pair.setKey(operation.getRequestDeleteRange().getKey()).build(), expiry));
      }
    }
    if (!changes.isEmpty()) {
      revision++;
      observer.accept(changes);
    }
  }

  RangeResponse range(RangeRequest request) {
    return RangeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
        .addAllKvs(
            request.getRangeEnd().isEmpty()
                ? pair(request.getKey()).stream().toList()
                : pairs.values())
        .build();
  }

  /** Runs a transaction of {@link InstanceKeys#commit}. */
  TxnResponse commit(TxnRequest request) {
    boolean unchanged =
        request.getCompareList().stream()
            .allMatch(compare ->
                pair(compare.getKey()).map(KeyValue::getModRevision).orElse(0L)
                    == compare.getModRevision());
    if (unchanged) {
      apply(request.getSuccessList(), false);
    }
    RangeResponse after = range(request.getFailure(0).getRequestRange());
    return TxnResponse.newBuilder()
        .setHeader(after.getHeader())
        .setSucceeded(unchanged)
        .addResponses(ResponseOp.newBuilder().setResponseRange(after))
        .build();
  }

  @Override
  @SuppressWarnings("unchecked")
  public <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
    return (A) range((RangeRequest) request);
  }

  @Override
  @SuppressWarnings("unchecked")
  public <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
    if (request instanceof LeaseGrantRequest grant) {
      grant(grant.getID(), grant.getTTL());
    } else if (request instanceof LeaseRevokeRequest revoke) {
      revoke(revoke.getID(), false);
    } else {
      return (A) commit((TxnRequest) request);
    }
    return null;
  }
}
