package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.kvorum.client.Calls;
import io.kvorum.client.EtcdError;
import io.kvorum.client.LeasedKey;
import io.kvorum.client.Login;
import io.kvorum.client.OpenStream;
import io.kvorum.client.Route;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Makes a registrant's calls to Kvorum or etcd. After a failure that another member might not have,
 * it turns to the next one. Its methods run in the registrant's synchronization context.
 */
final class ClusterEntryStore implements EntryStore {
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long RENEWAL_MIN_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Route route;
  private final InstanceKeys keys;
  private final LeasedKey leasedKey;
  private final long ttlSeconds;
  private final SynchronizationContext context;
  private final KeepAliveStream keepAlives;
  private Optional<OpenStream<WatchRequest, WatchResponse>> watch = Optional.empty();

  ClusterEntryStore(
      Route route,
      ByteString key,
      long ttlSeconds,
      SynchronizationContext context,
      ScheduledExecutorService timer) {
    this.route = route;
    this.keys = new InstanceKeys(key);
    this.leasedKey = new LeasedKey(key, CALL_NANOS);
    this.ttlSeconds = ttlSeconds;
    this.context = context;
    // A renewal that times out leaves a third of the TTL for another member.
    long renewalNanos =
        Math.max(RENEWAL_MIN_NANOS, Math.min(CALL_NANOS, TimeUnit.SECONDS.toNanos(ttlSeconds) / 3));
    this.keepAlives = new KeepAliveStream(renewalNanos, context, timer);
  }

  @Override
  public CompletableFuture<InstanceState> read(Access access) {
    return unary(KVGrpc.getRangeMethod(), keys.read(access))
        .thenApply(
            found -> new InstanceState(keys, found.getHeader().getRevision(), found.getKvsList()));
  }

  @Override
  public CompletableFuture<Commit> commit(
      Access access, InstanceState expected, List<RequestOp> changes) {
    return unary(KVGrpc.getTxnMethod(), keys.commit(access, expected, changes))
        .thenApply(response -> new Commit(response.getSucceeded(), keys.stateAfter(response)));
  }

  @Override
  public CompletableFuture<Long> grant(long lease) {
    return call(channel -> leasedKey.grant(channel, lease, ttlSeconds));
  }

  @Override
  public CompletableFuture<Long> create(long lease, ByteString value) {
    return call(channel -> leasedKey.create(channel, value, lease, ttlSeconds));
  }

  @Override
  public CompletableFuture<Void> put(long lease, ByteString value) {
    return call(channel -> leasedKey.put(channel, value, lease));
  }

  @Override
  public CompletableFuture<Long> renew(long lease) {
    return call(channel -> keepAlives.renew(channel, lease));
  }

  @Override
  public CompletableFuture<Long> renewOverride(long lease) {
    return call(channel -> leasedKey.renew(channel, lease));
  }

  @Override
  public CompletableFuture<Boolean> revoke(long lease) {
    keepAlives.close();
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease).build();
    return succeedsUnless(Status.Code.NOT_FOUND, unary(LeaseGrpc.getLeaseRevokeMethod(), request))
        .exceptionallyComposeAsync(
            // A user who may write the entry is refused only because of another key of the lease.
            failure ->
                Status.fromThrowable(failure).getCode() == Status.Code.PERMISSION_DENIED
                    ? checkWrite().thenApply(writable -> false)
                    : CompletableFuture.failedFuture(failure),
            context);
  }

  @Override
  public CompletableFuture<Void> checkWrite() {
    return dryRun(List.of(emptyPut(keys.entry()))).thenApply(response -> null);
  }

  /**
   * The entry must be writable before and after the other checks. A user whose role is just being
   * granted or revoked therefore does not pass for one with limited access, which ignores drains.
   */
  @Override
  public CompletableFuture<Access> detectAccess() {
    List<RequestOp> everything =
        List.of(
            RequestOp.newBuilder().setRequestRange(keys.read(Access.ALL_KEYS)).build(),
            emptyPut(keys.drained()),
            emptyPut(keys.override()));
    return checkWrite()
        .thenComposeAsync(
            writable -> succeedsUnless(Status.Code.PERMISSION_DENIED, dryRun(everything)), context)
        .thenComposeAsync(
            all -> all ? CompletableFuture.completedFuture(Access.ALL_KEYS) : limitedAccess(),
            context);
  }

  private CompletableFuture<Access> limitedAccess() {
    return succeedsUnless(Status.Code.PERMISSION_DENIED, read(Access.ONE_KEY))
        .thenComposeAsync(
            readable ->
                checkWrite().thenApply(writable -> readable ? Access.ONE_KEY : Access.WRITE_ONLY),
            context);
  }

  /** The store checks permissions and space also for the branch that a transaction never takes. */
  private CompletableFuture<?> dryRun(List<RequestOp> operations) {
    return unary(KVGrpc.getTxnMethod(), TxnRequest.newBuilder().addAllFailure(operations).build());
  }

  private static RequestOp emptyPut(ByteString key) {
    return InstanceKeys.put(key, ByteString.EMPTY, 0);
  }

  private static CompletableFuture<Boolean> succeedsUnless(
      Status.Code code, CompletableFuture<?> call) {
    return call.thenApply(response -> true)
        .exceptionallyCompose(failure ->
            Status.fromThrowable(failure).getCode() == code
                ? CompletableFuture.completedFuture(false)
                : CompletableFuture.failedFuture(failure));
  }

  @Override
  public Runnable watch(Access access, WatchListener listener) {
    OpenStream<WatchRequest, WatchResponse> stream =
        new OpenStream<>(
            route.channel(),
            WatchGrpc.getWatchMethod(),
            CallOptions.DEFAULT,
            "the member ended the stream",
            context,
            response -> deliver(response, listener),
            status -> listener.ended());
    watch = Optional.of(stream);
    stream.send(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(keys.entry())
                    .setRangeEnd(keys.rangeEnd(access)))
            .build());
    return stream::cancel;
  }

  private void deliver(WatchResponse response, WatchListener listener) {
    if (response.getCanceled()) {
      watch.ifPresent(stream -> stream.fail(Status.CANCELLED));
    } else if (response.getCreated()) {
      listener.started();
    } else if (response.getEventsCount() > 0) {
      listener.changed(response.getEvents(response.getEventsCount() - 1).getKv().getModRevision());
    }
  }

  private <Q, A> CompletableFuture<A> unary(MethodDescriptor<Q, A> method, Q request) {
    return call(channel -> Calls.unary(channel, method, request, CALL_NANOS));
  }

  /**
   * Repeats the call once if its auth token has expired, because the channel then logs in again.
   */
  private <T> CompletableFuture<T> call(Function<Channel, CompletableFuture<T>> call) {
    Channel channel = route.channel();
    return call.apply(channel)
        .exceptionallyComposeAsync(
            failure ->
                Login.wantsToken(Status.fromThrowable(failure))
                    ? call.apply(channel)
                    : CompletableFuture.failedFuture(failure),
            context)
        .whenCompleteAsync(
            (result, failure) -> {
              if (failure != null && !isFinal(Status.fromThrowable(failure))) {
                turn(channel);
              }
            },
            context);
  }

  /** Whether every member would give the same answer. */
  private static boolean isFinal(Status status) {
    return status.getCode() == Status.Code.NOT_FOUND
        || status.getCode() == Status.Code.PERMISSION_DENIED
        || EtcdError.LEASE_ALREADY_EXISTS.is(status)
        || EtcdError.NO_SPACE.is(status);
  }

  /** An open stream would keep the previous connection alive. */
  private void turn(Channel failed) {
    route.turn(failed);
    watch.filter(stream -> stream.isOn(failed)).ifPresent(stream -> stream.fail(Status.CANCELLED));
  }

  @Override
  public void close() {
    keepAlives.close();
    watch.ifPresent(OpenStream::cancel);
  }
}
