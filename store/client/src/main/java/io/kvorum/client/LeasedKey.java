package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.protocol.v1.PutWithLeaseResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The calls for a key that is attached to its own lease. The caller chooses the lease id, so that a
 * write whose response was lost can be retried or undone. Futures fail with {@code
 * StatusRuntimeException}, after which the call may still have taken effect. Thread-safe.
 *
 * @param callNanos the timeout of each call
 */
public record LeasedKey(ByteString key, long callNanos) {
  /**
   * Grants the lease and puts the key in one Raft entry. If the server cannot do that (etcd, or a
   * cluster at an older feature level), it uses a grant and a put. It fails if the lease already
   * exists, because somebody else may have granted it.
   *
   * @return the granted TTL in seconds
   */
  public CompletableFuture<Long> create(
      Channel channel, ByteString value, long lease, long ttlSeconds) {
    PutWithLeaseRequest request =
        PutWithLeaseRequest.newBuilder()
            .setKey(key)
            .setValue(value)
            .setLease(lease)
            .setTtl(ttlSeconds)
            .build();
    return Calls.unary(channel, LeasesGrpc.getPutWithLeaseMethod(), request, callNanos)
        .thenApply(PutWithLeaseResponse::getTtl)
        .exceptionallyCompose(failure ->
            Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
                ? grantAndPut(channel, value, lease, ttlSeconds)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletableFuture<Long> grantAndPut(
      Channel channel, ByteString value, long lease, long ttlSeconds) {
    return grant(channel, lease, ttlSeconds)
        .thenCompose(granted -> put(channel, value, lease).thenApply(done -> granted));
  }

  /**
   * Grants the lease without a key. It fails if the lease already exists.
   *
   * @return the granted TTL in seconds
   */
  public CompletableFuture<Long> grant(Channel channel, long lease, long ttlSeconds) {
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder().setID(lease).setTTL(ttlSeconds).build();
    return Calls.unary(channel, LeaseGrpc.getLeaseGrantMethod(), grant, callNanos)
        .thenApply(LeaseGrantResponse::getTTL);
  }

  /** Puts a new value with an existing lease. */
  public CompletableFuture<Void> put(Channel channel, ByteString value, long lease) {
    PutRequest request =
        PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build();
    return Calls.unary(channel, KVGrpc.getPutMethod(), request, callNanos).thenApply(done -> null);
  }

  /**
   * Renews the lease. Each renewal opens a new stream, so it reaches a working member even if the
   * previous one has failed.
   *
   * @return the TTL in seconds, or 0 if the lease no longer exists
   */
  public CompletableFuture<Long> renew(Channel channel, long lease) {
    LeaseKeepAliveRequest request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    return Calls.unary(channel, LeaseGrpc.getLeaseKeepAliveMethod(), request, callNanos)
        .thenApply(LeaseKeepAliveResponse::getTTL);
  }

  /** Revokes the lease, which deletes the key. It also succeeds if the lease does not exist. */
  public CompletableFuture<Void> revoke(Channel channel, long lease) {
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease).build();
    return Calls.unary(channel, LeaseGrpc.getLeaseRevokeMethod(), request, callNanos)
        .handle((done, failure) ->
            failure == null || Status.fromThrowable(failure).getCode() == Status.Code.NOT_FOUND
                ? CompletableFuture.<Void>completedFuture(null)
                : CompletableFuture.<Void>failedFuture(failure))
        .thenCompose(Function.identity());
  }
}
