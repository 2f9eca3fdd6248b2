package io.kvorum.operator.shared.grpc;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.ClientCalls;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.Failover;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Sends the console's requests, with the operator's credentials or a user's token. If a member is
 * unreachable, the next is tried, up to three in all. Thread-safe.
 */
public final class GrpcKeys {
  /** The deadline ends a watch that was never closed. */
  private static final Duration WATCH_DEADLINE = Duration.ofHours(1);

  /** Three attempts fit into the 20 seconds that a page waits. */
  private static final Duration CALL_DEADLINE = Duration.ofSeconds(6);

  private final GrpcStoreAdmin store;
  private final Optional<String> token;

  /**
   * Uses the connections and credentials of the given client.
   *
   * @param store whose connections and credentials are used
   */
  public GrpcKeys(GrpcStoreAdmin store) {
    this(store, Optional.empty());
  }

  private GrpcKeys(GrpcStoreAdmin store, Optional<String> token) {
    this.store = store;
    this.token = token;
  }

  /** Returns a client that sends this token, and never logs in with the operator's password. */
  public GrpcKeys as(String userToken) {
    return new GrpcKeys(store, Optional.of(userToken));
  }

  /**
   * Sends a unary request.
   *
   * @param bytesMax the size limit of the response; see {@link io.kvorum.client.Calls#isTooLarge}
   * @throws StatusRuntimeException the error of the last member that was tried
   */
  public <Q, A> A call(
      Failover.Kind kind,
      List<Endpoint> members,
      MethodDescriptor<Q, A> method,
      Q request,
      int bytesMax) {
    return Failover.inOrder(
        kind,
        members,
        endpoint ->
            callMember(
                endpoint,
                // Any stub will do, because only its channel and options are used.
                KVGrpc::newBlockingStub,
                CALL_DEADLINE,
                stub ->
                    ClientCalls.blockingUnaryCall(
                        stub.getChannel(),
                        method,
                        stub.getCallOptions().withMaxInboundMessageSize(bytesMax),
                        request)));
  }

  private <S extends AbstractBlockingStub<S>, T> T callMember(
      Endpoint endpoint, Function<Channel, S> stub, Duration limit, Function<S, T> what) {
    return token.isEmpty()
        ? store.call(endpoint, stub, limit, what)
        : store.callWithToken(
            endpoint, token.get(), stub, made -> what.apply(made.withDeadlineAfter(limit)));
  }

  /**
   * Starts a watch.
   *
   * @throws StatusRuntimeException the error of the last member that was tried
   */
  public BlockingWatch follow(List<Endpoint> members, WatchCreateRequest create) {
    return Failover.inOrder(
        Failover.Kind.IDEMPOTENT,
        members,
        endpoint ->
            callMember(
                endpoint,
                WatchGrpc::newBlockingV2Stub,
                WATCH_DEADLINE,
                stub -> {
                  BlockingWatch watch = new BlockingWatch(stub, "the member ended the watch");
                  watch.start(create, StoreAdmin.TIMEOUT);
                  return watch;
                }));
  }
}
